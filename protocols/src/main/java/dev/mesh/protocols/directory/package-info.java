/**
 * Knows which peers belong to a mesh, and decides which of them hold the replicas of each Raft
 * group.
 *
 * <ul>
 *   <li>{@link dev.mesh.protocols.directory.Directory} is the registry of peers and groups that
 *       group 0 replicates.
 *   <li>{@link dev.mesh.protocols.directory.ReplicaPlacement} says where replicas should be, and
 *       {@link dev.mesh.protocols.directory.ReplicaPlan} moves them there step by step. {@code
 *       LeaderRanking} says which of them should lead.
 *   <li>{@link dev.mesh.protocols.directory.Diagnosis}, {@link
 *       dev.mesh.protocols.directory.DecommissionProgress} and {@link
 *       dev.mesh.protocols.directory.ForgetImpact} answer an operator's questions: what is wrong,
 *       whether a leaving peer can still hand over its replicas, and which data may be lost if some
 *       peers never return.
 *   <li>{@link dev.mesh.protocols.directory.FolderStamp} detects that a data folder was restored
 *       from an older copy.
 *   <li>{@link dev.mesh.protocols.directory.FeatureLevels} says when the feature level rises in a
 *       rolling upgrade, and {@link dev.mesh.protocols.directory.BuildReporter} is each peer's
 *       part.
 * </ul>
 *
 * <p>All types are pure: they do no I/O and read no clock.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.directory;

import org.apiguardian.api.API;
