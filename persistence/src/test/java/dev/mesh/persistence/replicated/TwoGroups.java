package dev.mesh.persistence.replicated;

import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.ReplicatedLog.Applied;
import dev.mesh.persistence.Slices;
import dev.mesh.persistence.machine.journal.LocalGroup;
import dev.mesh.persistence.machine.journal.LocalLog;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Two groups of one replica each, for an actor system with {@code mesh.replication.groups = 2}. */
final class TwoGroups implements ReplicatedLog, AutoCloseable {
  private final List<LocalGroup> groups;

  TwoGroups(Path folder) {
    groups = List.of(new LocalGroup(folder.resolve("1")), new LocalGroup(folder.resolve("2")));
  }

  LocalLog logOf(String persistenceId) {
    return logOf(Slices.groupOf(persistenceId, groups.size()));
  }

  private LocalLog logOf(GroupId group) {
    return groups.get(group.value() - 1).log;
  }

  @Override
  public CompletionStage<Applied> propose(GroupId group, Bytes command) {
    return logOf(group).propose(group, command);
  }

  @Override
  public CompletionStage<Long> readIndex(GroupId group) {
    return logOf(group).readIndex(group);
  }

  @Override
  public CompletionStage<Bytes> query(GroupId group, long atLeast, Bytes query) {
    return logOf(group).query(group, atLeast, query);
  }

  @Override
  public void close() {
    groups.forEach(LocalGroup::close);
  }
}
