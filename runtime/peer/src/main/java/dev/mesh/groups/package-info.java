/**
 * Runs this peer's replicas of the Raft groups. Begin with {@link dev.mesh.groups.RaftReplica}, the
 * actor around one Raft core: its Javadoc says where each task of a replica is done. {@link
 * dev.mesh.groups.ReplicaManager} starts and stops replicas as the directory asks.
 *
 * <p>The rules of Raft are in {@code dev.mesh.protocols.raft}, logs and state machines in {@code
 * dev.mesh.persistence}. Calls reach a group through {@code calls}, replicas reach each other
 * through {@code link}, and {@code admin} decides which peers hold a group.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.groups;

import org.apiguardian.api.API;
