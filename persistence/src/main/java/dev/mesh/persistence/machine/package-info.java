/**
 * Replicated state machines: what a Raft group applies its committed commands to, and how that
 * state is stored on each peer. Begin with {@link dev.mesh.persistence.machine.StateMachine}, the
 * contract between a machine and the group that runs it.
 *
 * <ul>
 *   <li>{@link dev.mesh.persistence.machine.GroupStore} stores the state of one group in the peer's
 *       store. {@code GroupKeys} says where each row is stored.
 *   <li>{@link dev.mesh.persistence.machine.SnapshotReader} and {@link
 *       dev.mesh.persistence.machine.SnapshotWriter} copy that state to another peer.
 *   <li>{@link dev.mesh.persistence.machine.CompositeMachine} keeps several states in one group.
 *       Its parts are in {@code machine.journal} (events and snapshots of persistent actors) and
 *       {@code machine.memory} (the shared memory). Group 0 runs the machine in {@code
 *       machine.directory}, and the ledger of tasks runs the machine in {@code machine.tasks}.
 *   <li>{@link dev.mesh.persistence.machine.SessionedLog} makes sure that a command which is sent
 *       twice is applied once.
 * </ul>
 *
 * The package uses {@code persistence.store} and the protocol cores. It knows nothing of Raft
 * hosts, actors or sockets.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.persistence.machine;

import org.apiguardian.api.API;
