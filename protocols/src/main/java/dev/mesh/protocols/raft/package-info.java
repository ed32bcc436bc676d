/**
 * The Raft consensus algorithm (Ongaro and Ousterhout 2014; Ongaro's thesis 2014). "§" refers to
 * the paper, "thesis §" to the thesis.
 *
 * <p>Begin with {@link dev.mesh.protocols.raft.Raft}, whose Javadoc lists where each rule is. The
 * host of a replica:
 *
 * <ol>
 *   <li>replays the records on disk with {@link dev.mesh.protocols.raft.log.Recovery} and starts
 *       the replica;
 *   <li>turns messages, timers, proposals and completed writes into {@link
 *       dev.mesh.protocols.raft.Input}s;
 *   <li>carries out the returned {@link dev.mesh.protocols.raft.Effect}s in order.
 * </ol>
 *
 * <p>The transcripts in the test resources show elections, conflicts and snapshots step by step.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.raft;

import org.apiguardian.api.API;
