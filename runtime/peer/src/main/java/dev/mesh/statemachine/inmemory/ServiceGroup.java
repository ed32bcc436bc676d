package dev.mesh.statemachine.inmemory;

import dev.mesh.failures.Failures;
import dev.mesh.groups.calls.CommitSignals;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.raft.NumberedCommands;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The group of a state machine that belongs to the mesh itself, such as the table of locks. The
 * group is created when any peer first sends it a command or waits for a change, so an unused
 * service costs nothing. Commands are numbered, so that a late copy has no effect. Stages fail with
 * {@link ReplicatedLogException}. Thread-safe.
 */
public final class ServiceGroup {
  private final String name;
  private final ActorSystem<?> system;
  private final ReplicatedGroups groups;
  private final Supplier<Directory> directory;
  private final ReplicatedLogExtension logs;
  private final AtomicBoolean isOpened = new AtomicBoolean();

  /** Guarded by itself. */
  private final NumberedCommands.Sender sender =
      new NumberedCommands.Sender(UUID.randomUUID().toString());

  /** The latest attempt to create the group; null before the first. */
  private CompletableFuture<GroupId> creation;

  /**
   * @param directory returns the latest directory that this peer knows
   */
  public ServiceGroup(
      String name, ActorSystem<?> system, ReplicatedGroups groups, Supplier<Directory> directory) {
    this.name = name;
    this.system = system;
    this.groups = groups;
    this.directory = directory;
    this.logs = ReplicatedLogExtension.get(system);
  }

  /**
   * Lets this peer hold a replica of the group.
   *
   * @param machine creates an empty machine for the replica
   * @param leaderTick runs after each {@code interval} while the replica leads
   */
  public void host(Supplier<NumberedMachine> machine, Duration interval, Runnable leaderTick) {
    Runnable tick =
        () -> {
          if (isLeader()) {
            leaderTick.run();
          }
        };
    host(
        machine,
        () ->
            system
                .scheduler()
                .scheduleWithFixedDelay(interval, interval, tick, system.executionContext()));
  }

  /**
   * Lets this peer hold a replica of the group.
   *
   * @param machine creates an empty machine for the replica
   * @param onOpened runs once, when this peer opens its first replica
   */
  public void host(Supplier<NumberedMachine> machine, Runnable onOpened) {
    MachineRegistry.get(system)
        .register(
            name,
            () -> {
              if (isOpened.compareAndSet(false, true)) {
                onOpened.run();
              }
              return machine.get();
            });
  }

  /** Returns whether this peer has opened a replica of the group since its start. */
  public boolean isOpened() {
    return isOpened.get();
  }

  /** Returns whether this peer's replica leads the group. */
  public boolean isLeader() {
    return known().filter(groups::isLeader).isPresent();
  }

  private Optional<GroupId> known() {
    return directory.get().groupNamed(name);
  }

  /** Creates the group unless it exists, and returns its id. */
  public CompletionStage<GroupId> open() {
    return known().map(CompletableFuture::completedStage).orElseGet(this::create);
  }

  private synchronized CompletionStage<GroupId> create() {
    if (creation == null || creation.isDone()) {
      creation = groups.create(name).thenCompose(groups::awaitAnswer).toCompletableFuture();
    }
    return creation;
  }

  /** Returns whether this peer has a replica of the group. */
  public boolean isHosted() {
    return known().filter(groups::hasReplica).isPresent();
  }

  /** Applies a command, and returns the machine's answer. */
  public CompletionStage<Bytes> propose(Bytes command) {
    Proposal proposal = begin(command);
    return proposal.send().whenComplete((answer, failure) -> proposal.end());
  }

  /** Begins a command that the caller may send several times, and must end. */
  public Proposal begin(Bytes command) {
    return new Proposal(command);
  }

  /** A command whose attempts all have the same number. */
  public final class Proposal {
    private final Bytes command;
    private long number; // guarded by the sender

    private Proposal(Bytes command) {
      this.command = command;
      takeNumber();
    }

    private void takeNumber() {
      synchronized (sender) {
        sender.end(number);
        number = sender.begin();
      }
    }

    /** Makes an attempt, and returns the machine's first answer to the command. */
    public CompletionStage<Bytes> send() {
      return open()
          .thenCompose(group -> logs.log().propose(group, numbered()))
          .thenApply(applied -> checked(applied.answer()));
    }

    private Bytes numbered() {
      synchronized (sender) {
        return sender.wrap(number, command);
      }
    }

    private Bytes checked(Bytes answer) {
      if (answer.equals(NumberedCommands.FORGOTTEN)) {
        takeNumber();
        throw new ReplicatedLogException(
            ReplicatedLogException.Reason.OUTCOME_UNKNOWN,
            "%s no longer knows whether it has applied this command; try again".formatted(name));
      }
      return answer;
    }

    /** Ends the command. Call this when no attempt is under way. */
    public void end() {
      synchronized (sender) {
        sender.end(number);
      }
    }
  }

  /**
   * Runs a linearizable query on the machine, and creates no group for that.
   *
   * @param ifUnused returns the answer of an empty machine
   */
  public CompletionStage<Bytes> read(Bytes query, Supplier<Bytes> ifUnused) {
    if (known().isPresent()) {
      return read(query);
    }
    // Another peer may just have created the group, so this peer's directory proves nothing.
    return new DirectoryClient(logs)
        .latest()
        .thenCompose(latest ->
            latest.groupNamed(name).isPresent()
                ? read(query)
                : CompletableFuture.completedStage(ifUnused.get()));
  }

  private CompletionStage<Bytes> read(Bytes query) {
    return open()
        .thenCompose(group ->
            logs.log().readIndex(group).thenCompose(index -> logs.log().query(group, index, query)))
        .thenApply(MachineAnswer::read);
  }

  /**
   * Repeats a read after each commit, until its answer is the wanted one. A read that fails for
   * lack of a majority is repeated, too.
   *
   * @param isOver says whether the caller has stopped waiting; the stage is then cancelled
   */
  public <T> CompletionStage<T> readUntil(
      Supplier<CompletionStage<T>> read, Predicate<T> isWanted, BooleanSupplier isOver) {
    RepeatedRead<T> repeated = new RepeatedRead<>(read, isWanted, isOver);
    repeated.attempt();
    return repeated.answer;
  }

  private final class RepeatedRead<T> {
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

    private final OpenCalls calls = OpenCalls.get(system);
    private final OpenCalls.Call<T> answer = calls.open(ServiceGroup::unavailable);
    private final Supplier<CompletionStage<T>> read;
    private final Predicate<T> isWanted;
    private final BooleanSupplier isOver;

    RepeatedRead(Supplier<CompletionStage<T>> read, Predicate<T> isWanted, BooleanSupplier isOver) {
      this.read = read;
      this.isWanted = isWanted;
      this.isOver = isOver;
    }

    void attempt() {
      if (isOver.getAsBoolean()) {
        answer.cancel(false);
      } else if (!answer.isDone()) {
        open().thenCompose(this::readOrWait).whenComplete((done, failure) -> attempted(failure));
      }
    }

    private CompletionStage<Void> readOrWait(GroupId group) {
      CompletionStage<Void> commit = CommitSignals.get(system).next(group);
      return read.get()
          .thenCompose(value -> {
            if (isWanted.test(value)) {
              answer.complete(value);
            }
            return answer.isDone() ? CompletableFuture.completedStage(null) : commit;
          });
    }

    private void attempted(Throwable failure) {
      if (failure == null) {
        attempt();
      } else if (Failures.unwrap(failure) instanceof ReplicatedLogException) {
        calls.runAfter(RETRY_INTERVAL, this::attempt);
      } else {
        answer.completeExceptionally(failure);
      }
    }
  }

  private static Throwable unavailable(String why, boolean uncertain) {
    return new ReplicatedLogException(ReplicatedLogException.Reason.UNAVAILABLE, why);
  }
}
