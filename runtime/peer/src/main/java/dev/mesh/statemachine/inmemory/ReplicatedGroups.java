package dev.mesh.statemachine.inmemory;

import static dev.mesh.statemachine.inmemory.OldFailures.underBothNames;

import dev.mesh.groups.link.EventLoop;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.Repeat;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.directory.DirectoryAnswer;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.raft.Role;
import dev.mesh.statemachine.Replicated;
import dev.mesh.statemachine.ReplicatedMachine;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Creates the groups that replicate an application's machines, by sending commands to group 0,
 * which keeps the directory of all groups. Thread-safe.
 */
public final class ReplicatedGroups {
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

  private final ActorSystem<?> system;
  private final OpenCalls calls;
  private final ReplicatedLogExtension logs;
  private final Duration timeout;
  private final Function<GroupId, Optional<GroupStatus>> status;
  private final Supplier<Directory> directory;

  /**
   * The names whose groups did not answer in time. The application may call {@link #join} again
   * with these names.
   */
  private final Set<String> unanswered = ConcurrentHashMap.newKeySet();

  /**
   * @param timeout the time within which a new group must answer
   * @param status returns the status of this peer's replica of a group, if it has one
   */
  public ReplicatedGroups(
      ActorSystem<?> system,
      Duration timeout,
      Function<GroupId, Optional<GroupStatus>> status,
      Supplier<Directory> directory) {
    this.system = system;
    this.calls = OpenCalls.get(system);
    this.logs = ReplicatedLogExtension.get(system);
    this.timeout = timeout;
    this.status = status;
    this.directory = directory;
  }

  /**
   * Registers a machine and creates its group, unless the group exists.
   *
   * @param ready completes when this peer can reach group 0
   * @throws IllegalArgumentException if the name is taken
   */
  public CompletionStage<Replicated> join(
      String name, Supplier<? extends ReplicatedMachine> machine, CompletionStage<?> ready) {
    if (!unanswered.remove(name)) {
      MachineRegistry.get(system).register(name, machine);
    }
    return ready
        .thenCompose(done -> underBothNames(open(name)))
        .whenComplete((group, failure) -> {
          if (failure != null) {
            unanswered.add(name);
          }
        });
  }

  private CompletionStage<Replicated> open(String name) {
    Repeat repeat = calls.repeat(RETRY_INTERVAL).within(timeout);
    return retry(repeat, () -> create(name))
        .thenCompose(group ->
            retry(repeat, () -> logs.log().readIndex(group))
                .thenCombine(
                    EventLoop.of(system),
                    (index, loop) ->
                        new ReplicatedGroup(name, group, logs::log, status, loop.group())));
  }

  /** Waits until a new group has elected its leader. */
  CompletionStage<GroupId> awaitAnswer(GroupId group) {
    return retry(calls.repeat(RETRY_INTERVAL).within(timeout), () -> logs.log().readIndex(group))
        .thenApply(index -> group);
  }

  boolean hasReplica(GroupId group) {
    return status.apply(group).isPresent();
  }

  boolean isLeader(GroupId group) {
    return status.apply(group).filter(it -> it.role() == Role.LEADER).isPresent();
  }

  /** Adds a group to the directory, unless it is there. */
  CompletionStage<GroupId> create(String name) {
    Optional<String> objection = directory.get().objectionToGroup(name);
    if (objection.isPresent()) {
      return CompletableFuture.failedStage(
          new ReplicatedLogException(ReplicatedLogException.Reason.UNAVAILABLE, objection.get()));
    }
    return logs.log()
        .propose(GroupId.META, new DirectoryCommand.CreateGroup(name).encode())
        .thenApply(applied -> groupIn(DirectoryAnswer.decode(applied.answer())));
  }

  /**
   * Returns the group's id. If a new mesh has no directory yet, throws an exception that causes a
   * retry.
   */
  private static GroupId groupIn(DirectoryAnswer answer) {
    String refusal = answer.refusal().orElse("");
    if (answer.version() == 0) {
      throw new ReplicatedLogException(ReplicatedLogException.Reason.UNAVAILABLE, refusal);
    }
    return answer.group().orElseThrow(() -> new IllegalArgumentException(refusal));
  }

  /** Repeats a call that fails because its group does not answer yet. */
  private static <T> CompletionStage<T> retry(Repeat repeat, Supplier<CompletionStage<T>> call) {
    return repeat.whileFailing(ReplicatedLogException.class::isInstance, call);
  }
}
