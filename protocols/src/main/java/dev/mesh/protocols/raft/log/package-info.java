/**
 * The contents of a Raft log: entries, terms and votes, membership and snapshot marks, each with
 * its binary form for disk and wire ({@code writeTo} and {@code readFrom}). {@link
 * dev.mesh.protocols.raft.log.RaftLog} is the log in memory; {@link
 * dev.mesh.protocols.raft.log.Recovery} rebuilds the state from the records on disk. Begin with
 * {@link dev.mesh.protocols.raft.log.Entry} and {@link dev.mesh.protocols.raft.log.LogRecord}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.raft.log;

import org.apiguardian.api.API;
