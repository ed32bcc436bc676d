package dev.mesh.persistence.machine.directory;

import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Directory;
import java.util.concurrent.CompletionStage;

/**
 * Reads and changes the directory from any peer. Calls fail in the same ways as calls to {@link
 * ReplicatedLog}. A change whose outcome is unknown can be sent again. Thread-safe.
 */
public final class DirectoryClient {
  private final ReplicatedLogExtension logs;

  public DirectoryClient(ReplicatedLogExtension logs) {
    this.logs = logs;
  }

  /**
   * Proposes a change to group 0. If the group refuses the change, the stage does not fail: the
   * answer contains the refusal.
   */
  public CompletionStage<DirectoryAnswer> propose(DirectoryCommand command) {
    return logs.log()
        .propose(GroupId.META, command.toProposal())
        .thenApply(applied -> DirectoryAnswer.decode(applied.answer()));
  }

  /** Reads a directory with all changes that were acknowledged before this call. */
  public CompletionStage<Directory> latest() {
    return latest(logs.log());
  }

  /** Reads the directory as {@link #latest()} does, from the given log. */
  public static CompletionStage<Directory> latest(ReplicatedLog log) {
    return log.readIndex(GroupId.META)
        .thenCompose(index -> log.query(GroupId.META, index, new DirectoryQuery(0).encode()))
        .thenApply(answer -> DirectoryQuery.decodeAnswer(answer).orElse(Directory.EMPTY));
  }
}
