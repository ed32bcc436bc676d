package dev.mesh.task.actor;

import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.FeatureLevels;
import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.ledger.LedgerRefusals;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Sends calls to the leaders of the ledgers, through the {@link CallsActor}. Thread-safe. */
public final class LedgerClient {
  public static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(10);

  /** The releases, by the feature levels that they have brought. */
  private static final List<String> RELEASES = List.of("0.2", "0.3", "0.4", "0.5", "0.6", "0.7");

  private static final Duration MAJORITY_CHECK_PAUSE = Duration.ofMillis(500);

  private final int count;
  private final Supplier<Optional<String>> readOnly;
  private final Supplier<FeatureLevels> levels;
  private final TaskRouter router;
  private final OpenCalls calls;
  private final SealGate seal;

  /**
   * Generates call numbers. The numbers start at the current time, because late answers to calls
   * from before a restart may still arrive.
   */
  private final AtomicLong numbers = new AtomicLong(System.currentTimeMillis() << 20);

  LedgerClient(TaskActors.Environment peer, TaskRouter router, OpenCalls calls, SealGate seal) {
    this.count = peer.ledgers();
    this.readOnly = peer.readOnly();
    this.levels = () -> peer.directory().get().levels();
    this.router = router;
    this.calls = calls;
    this.seal = seal;
  }

  /** Returns the number of ledgers of the mesh. */
  public int count() {
    return count;
  }

  /** Returns the feature level of the mesh. */
  public int level() {
    return levels.get().current();
  }

  /** Returns the feature level at which the mesh was founded. */
  public int firstLevel() {
    return levels.get().origin();
  }

  /**
   * Makes calls that the peers of an earlier release cannot read, or refuses them.
   *
   * @param feature what the calls are about, in the plural
   */
  public <T> CompletionStage<T> needing(
      Behaviour behaviour, String feature, Supplier<CompletionStage<T>> calls) {
    // A peer without a majority may not know the level.
    return behaviour.isAt(level())
        ? calls.get()
        : CompletableFuture.failedStage(
            refusal()
                .orElseGet(() ->
                    new InvalidTaskException(
                        "peers of %s know no %s; finish the upgrade first, so that all peers have %s"
                            .formatted(
                                RELEASES.get(behaviour.level() - 1),
                                feature,
                                RELEASES.get(behaviour.level())))));
  }

  /** Returns the numbers of all ledgers. */
  public List<Integer> all() {
    return IntStream.range(0, count).boxed().toList();
  }

  /** Returns the number of the ledger that keeps a task. */
  public int ledgerOf(String id) {
    return LedgerId.numberOf(id, count);
  }

  /** Returns the reason why this peer refuses writes now, if it does. */
  public Optional<String> readOnly() {
    return readOnly.get();
  }

  /**
   * Returns the exception with which this peer currently refuses writes; empty if the peer accepts
   * writes.
   */
  public Optional<TasksException> refusal() {
    return readOnly.get().map(LedgerClient::readOnlyRefusal);
  }

  public static TasksException readOnlyRefusal(String why) {
    return new TasksException(Code.READ_ONLY, why + "; try another peer, or again later");
  }

  /**
   * Waits until this peer reaches a majority, and returns the rest of the wait. The stage fails
   * with the {@link #refusal} if the wait ends first.
   */
  public CompletionStage<Duration> awaitMajority(Duration wait) {
    long startNanos = System.nanoTime();
    return calls
        .repeat(MAJORITY_CHECK_PAUSE)
        .within(bounded(wait))
        .until(Optional::isEmpty, () -> CompletableFuture.completedStage(readOnly.get()))
        .thenApply(why -> {
          if (why.isPresent()) {
            throw readOnlyRefusal(why.get());
          }
          return bounded(wait.minusNanos(System.nanoTime() - startNanos));
        });
  }

  /** Returns a caller's wait in the range that the ledger takes. */
  public static Duration bounded(Duration wait) {
    Duration longest = Duration.ofDays(365);
    return wait.isNegative() ? Duration.ZERO : wait.compareTo(longest) > 0 ? longest : wait;
  }

  /** Returns an unused number for a call. */
  public long nextNumber() {
    return numbers.incrementAndGet();
  }

  /**
   * Sends a call. The answer may be a refusal. The stage of a change fails in a sealed mesh.
   *
   * @param make creates the call with its number
   * @param limit the longest wait for the answer; empty for no limit
   */
  public CompletionStage<Answer> open(
      int ledger, Function<Long, Call> make, Optional<Duration> limit) {
    return open(ledger, make.apply(nextNumber()), limit, Optional.empty());
  }

  /**
   * Submits a task without predecessors, and answers when it has ended, or after the wait. The
   * stage fails after {@link #ANSWER_TIMEOUT}, also if the task is accepted.
   *
   * @param onAccepted gets the answer that accepts an open task. It must not block
   */
  public CompletionStage<Answer> submitAndWatch(
      String id, TaskContent content, Duration wait, Consumer<Answer> onAccepted) {
    return open(
        ledgerOf(id),
        new Call.Submit(nextNumber(), id, content, true),
        Optional.of(ANSWER_TIMEOUT),
        Optional.of(new TaskCall.Watch(wait, onAccepted)));
  }

  private CompletionStage<Answer> open(
      int ledger, Call message, Optional<Duration> limit, Optional<TaskCall.Watch> watch) {
    if (message instanceof Call.Change && seal.isSealed()) {
      return CompletableFuture.failedStage(new TasksException(Code.READ_ONLY, MeshSeal.REFUSAL));
    }
    TaskCall call = new TaskCall(ledger, message, watch, this::giveUp);
    TaskCall opened =
        limit.isPresent() ? calls.open(call, limit.get()) : calls.openWithoutLimit(call);
    router.tellCalls(new CallsActor.Open(message, opened));
    return opened;
  }

  private void giveUp(TaskCall call) {
    router.tellCalls(new CallsActor.GiveUp(call));
  }

  /**
   * Sends a call that only the leader can answer. The stage fails if the call is refused.
   *
   * @param wait how long the leader may hold its answer back
   */
  public CompletionStage<Answer> call(int ledger, Function<Long, Call> make, Duration wait) {
    Optional<TasksException> refusal = refusal();
    return refusal.isPresent()
        ? CompletableFuture.failedStage(refusal.get())
        : open(ledger, make, Optional.of(wait.plus(ANSWER_TIMEOUT)))
            .thenApply(LedgerRefusals::accepted);
  }

  /** Asks the leader of its ledger for a task, without the payload. */
  public CompletionStage<Answer.TaskView> find(String id) {
    return call(ledgerOf(id), number -> new Call.Get(number, id, 0, false), Duration.ZERO)
        .thenApply(answer -> ((Answer.Found) answer).task());
  }

  /** Works like {@link #find}, and may leave out the steps of an open task. */
  public CompletionStage<Answer.TaskView> glance(String id) {
    return Behaviour.BRIEF_ANSWERS.isAt(level())
        ? call(
                ledgerOf(id),
                number -> new Call.Glance(number, id, 0, Optional.empty()),
                Duration.ZERO)
            .thenApply(answer -> ((Answer.Found) answer).task())
        : find(id);
  }

  /** Sends a {@link #call} to every ledger, and returns the answers by ledger number. */
  public CompletionStage<List<Answer>> callAll(Function<Long, Call> make) {
    return Stages.each(all(), ledger -> call(ledger, make, Duration.ZERO));
  }
}
