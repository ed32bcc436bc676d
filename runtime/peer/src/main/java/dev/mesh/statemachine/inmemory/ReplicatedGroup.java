package dev.mesh.statemachine.inmemory;

import static dev.mesh.statemachine.inmemory.OldFailures.underBothNames;

import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.ReplicatedLog.Applied;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.raft.Role;
import dev.mesh.statemachine.Replicated;
import io.netty.channel.EventLoopGroup;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Implements {@link Replicated} for one Raft group, on top of the replicated log.
 *
 * @param log returns the current replicated log
 * @param status returns the status of this peer's replica of a group, if it has one
 */
@SuppressWarnings("deprecation") // group() also implements a deprecated method
record ReplicatedGroup(
    String name,
    GroupId group,
    Supplier<ReplicatedLog> log,
    Function<GroupId, Optional<GroupStatus>> status,
    EventLoopGroup loop)
    implements Replicated {

  @Override
  public CompletionStage<Bytes> propose(Bytes command) {
    return underBothNames(log.get().proposeOnce(group, command).thenApply(Applied::answer));
  }

  @Override
  public CompletionStage<Bytes> read(Bytes query) {
    return underBothNames(log.get().readIndex(group).thenCompose(index -> ask(index, query)));
  }

  @Override
  public CompletionStage<Bytes> readStale(Bytes query) {
    return underBothNames(ask(0, query));
  }

  private CompletionStage<Bytes> ask(long atLeast, Bytes query) {
    return log.get().query(group, atLeast, query).thenApply(MachineAnswer::read);
  }

  @Override
  public boolean isLeader() {
    return status.apply(group).filter(it -> it.role() == Role.LEADER).isPresent();
  }

  @Override
  public Optional<PeerId> leader() {
    return status.apply(group).flatMap(GroupStatus::leader);
  }
}
