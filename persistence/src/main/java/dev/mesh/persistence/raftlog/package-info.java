/**
 * The Raft logs of this peer's groups, and the list of this peer's replicas. Both are kept in the
 * peer's store.
 *
 * <p>Begin with {@link dev.mesh.persistence.raftlog.RaftLogStore}: it reads a group's log at
 * startup and returns the {@link dev.mesh.persistence.raftlog.LogWriter} that appends to the log.
 * {@code LogFrames} defines the format on disk. {@link dev.mesh.persistence.raftlog.LogInspector}
 * checks the logs of a stopped peer. Uses the packages {@code store} and {@code machine}, and the
 * log records of {@code dev.mesh.protocols.raft.log}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.persistence.raftlog;

import org.apiguardian.api.API;
