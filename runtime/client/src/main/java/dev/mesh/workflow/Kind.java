package dev.mesh.workflow;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.json.modules.ValueLog;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.json.roundtrip.WrittenValue.Classes;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apiguardian.api.API;

/**
 * A kind of tasks: its name, the types of its payloads and results, and its policy.
 *
 * <pre>{@code
 * record Order(String customer, int cents) {}
 * Kind<Order, String> order = Kind.of("order", Order.class, String.class).exact().retries(5);
 * mesh.workflows().handle(order, (it, steps) -> "thanks, " + it.customer());
 * String receipt = mesh.workflows().start(order.task(new Order("Ada", 4200))).result();
 * }</pre>
 *
 * <p>Values are JSON, except that a {@code byte[]} travels as it is; {@code Void} stands for none.
 * The policy is that of the kind which the handler was registered with, whoever has submitted the
 * task. Immutable: the methods that take a value return a copy, or throw {@link
 * InvalidTaskException}.
 */
public final class Kind<P, R> {
  private static final int RETRIES = 10;
  private static final Duration FIRST_PAUSE = Duration.ofMillis(200);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);
  private static final int CONCURRENCY = 64;
  private static final int MAX_CONCURRENCY = 10_000;
  private static final Duration MAX_UNDO_GRACE = Duration.ofHours(1);

  private enum Rigour {
    LENIENT,
    STRICT,
    EXACT
  }

  final TypeReference<P> payloadType;
  final TypeReference<R> resultType;

  /** Holds and checks the name, the retries, the back-off and the time-out. */
  private final Task policy;

  private final int concurrency;
  private final int keepAlive;
  private final Duration undoGrace;
  private final Optional<Duration> retention;
  private final Rigour rigour;
  private final boolean isOnlyState;

  /** The exceptions that are not retried. */
  final Set<Class<?>> permanent;

  private Kind(
      TypeReference<P> payloadType,
      TypeReference<R> resultType,
      Task policy,
      int concurrency,
      int keepAlive,
      Duration undoGrace,
      Optional<Duration> retention,
      Rigour rigour,
      boolean isOnlyState,
      Set<Class<?>> permanent) {
    this.permanent = permanent;
    this.rigour = rigour;
    this.isOnlyState = isOnlyState;
    this.payloadType = Objects.requireNonNull(payloadType);
    this.resultType = Objects.requireNonNull(resultType);
    this.policy = policy;
    this.concurrency = concurrency;
    this.keepAlive = keepAlive;
    this.undoGrace = undoGrace;
    this.retention = retention;
  }

  /**
   * Returns a kind with 10 retries, pauses from 200 ms to 30 s, no time-out, and 64 tasks at a time
   * at each worker.
   *
   * @param name 1 to 100 characters of {@code [A-Za-z0-9._-]}
   */
  public static <P, R> Kind<P, R> of(String name, Class<P> payload, Class<R> result) {
    return of(name, Values.<P>referenceTo(payload), Values.<R>referenceTo(result));
  }

  /** Returns a kind with generic types, such as a list of records. */
  public static <P, R> Kind<P, R> of(
      String name, TypeReference<P> payload, TypeReference<R> result) {
    Task policy =
        Task.of(Objects.requireNonNull(name, "the kind's name is null"))
            .retries(RETRIES)
            .backoff(FIRST_PAUSE, LONGEST_PAUSE);
    return new Kind<>(
        payload,
        result,
        policy,
        CONCURRENCY,
        0,
        Duration.ZERO,
        Optional.empty(),
        Rigour.LENIENT,
        false,
        Set.of());
  }

  /** Sets the retries of a task, and of each step that names none: 0 to 100. */
  public Kind<P, R> retries(int count) {
    return with(policy.retries(count));
  }

  /** Sets the pause before the first retry, which doubles up to {@code longest}. */
  public Kind<P, R> backoff(Duration first, Duration longest) {
    return with(policy.backoff(first, longest));
  }

  /**
   * Lets these exceptions and their subclasses count as a {@code PermanentFailure}, in the handler
   * and in all its steps. Adds to those of earlier calls.
   */
  @SafeVarargs
  public final Kind<P, R> doNotRetry(Class<? extends Exception>... types) {
    Set<Class<?>> all = new HashSet<>(permanent);
    for (Class<?> it : types) {
      all.add(it);
    }
    return new Kind<>(
        payloadType,
        resultType,
        policy,
        concurrency,
        keepAlive,
        undoGrace,
        retention,
        rigour,
        isOnlyState,
        Set.copyOf(all));
  }

  /** Returns whether {@link #doNotRetry} covers this failure. */
  @API(status = API.Status.INTERNAL)
  public boolean doesNotRetry(Throwable failure) {
    return permanent.stream().anyMatch(it -> it.isInstance(failure));
  }

  /** Fails a run of the handler that takes longer than this. Its waits do not count. */
  public Kind<P, R> timeout(Duration limit) {
    return with(policy.timeout(limit));
  }

  /** Sets how many tasks of this kind a worker runs at a time: 1 to 10,000. */
  public Kind<P, R> concurrency(int count) {
    if (count < 1 || count > MAX_CONCURRENCY) {
      throw new InvalidTaskException(
          "the concurrency %d of kind '%s' is not in 1 to %d"
              .formatted(count, name(), MAX_CONCURRENCY));
    }
    return new Kind<>(
        payloadType,
        resultType,
        policy,
        count,
        keepAlive,
        undoGrace,
        retention,
        rigour,
        isOnlyState,
        permanent);
  }

  /**
   * Sets how many waiting runs of this kind a worker keeps alive, so that they go on without a
   * replay: 0, the default, to 10,000. Each has a thread and no slot. The {@code finally} blocks of
   * such a run do not run at each wait, but when it ends or the worker drops it.
   */
  public Kind<P, R> keepAlive(int runs) {
    if (runs < 0 || runs > MAX_CONCURRENCY) {
      throw new InvalidTaskException(
          "kind '%s' cannot keep %d runs alive; give 0 to %d"
              .formatted(name(), runs, MAX_CONCURRENCY));
    }
    return new Kind<>(
        payloadType,
        resultType,
        policy,
        concurrency,
        runs,
        undoGrace,
        retention,
        rigour,
        isOnlyState,
        permanent);
  }

  /**
   * Sets how long a running step with an undo may go on after a cancel or at an ending, so that its
   * undo does not overtake its request: 0, the default, to 1 hour. The step is then interrupted,
   * and its task gets a warning. Only for an {@link #exact} kind.
   */
  public Kind<P, R> undoGrace(Duration time) {
    if (time.isNegative() || time.compareTo(MAX_UNDO_GRACE) > 0) {
      throw new InvalidTaskException(
          "the undoGrace %s of kind '%s' is not in 0 to 1 hour".formatted(time, name()));
    }
    return new Kind<>(
        payloadType,
        resultType,
        policy,
        concurrency,
        keepAlive,
        time,
        retention,
        rigour,
        isOnlyState,
        permanent);
  }

  /**
   * Sets how long the mesh keeps an ended task: 1 s to 3,650 days. A failed one stays for at least
   * the mesh's retention of failures. The default is the time that other workers have named for
   * this kind, or else a day, or the mesh's retention if that is longer.
   */
  public Kind<P, R> retention(Duration time) {
    if (time.compareTo(Duration.ofMillis(KindRetention.MIN_MILLIS)) < 0
        || time.compareTo(Duration.ofMillis(KindRetention.MAX_MILLIS)) > 0) {
      throw new InvalidTaskException(
          "the retention %s of kind '%s' is not in 1 s to 3,650 days".formatted(time, name()));
    }
    return new Kind<>(
        payloadType,
        resultType,
        policy,
        concurrency,
        keepAlive,
        undoGrace,
        Optional.of(time),
        rigour,
        isOnlyState,
        permanent);
  }

  /**
   * Refuses each value that would not arrive as it was, in place of a warning. A payload or a
   * signal then throws {@link InvalidTaskException}, and a value of the handler fails its task for
   * good.
   */
  public Kind<P, R> strict() {
    return isExact() ? this : with(Rigour.STRICT);
  }

  /**
   * Lets only names and the history decide a replay. Each step, child and timer needs a name of its
   * own, or in a loop an {@linkplain Steps#withId id}. The first run gets the same copies of values
   * and exceptions as a replay. An exact kind is also {@link #strict}.
   *
   * <p>A task that has begun before its kind became exact, or below feature level 4, keeps its
   * rules until it ends or continues as new.
   */
  public Kind<P, R> exact() {
    return with(Rigour.EXACT);
  }

  /**
   * Promises that the handler changes nothing but the state of its task's key. A worker may then
   * run several tasks of a key in a row and report them together, which makes a busy key many times
   * faster. Such a run may be dropped and repeated, also for a task that is then cancelled.
   */
  public Kind<P, R> onlyState() {
    return new Kind<>(
        payloadType,
        resultType,
        policy,
        concurrency,
        keepAlive,
        undoGrace,
        retention,
        rigour,
        true,
        permanent);
  }

  private Kind<P, R> with(Rigour next) {
    return new Kind<>(
        payloadType,
        resultType,
        policy,
        concurrency,
        keepAlive,
        undoGrace,
        retention,
        next,
        isOnlyState,
        permanent);
  }

  private Kind<P, R> with(Task next) {
    return new Kind<>(
        payloadType,
        resultType,
        next,
        concurrency,
        keepAlive,
        undoGrace,
        retention,
        rigour,
        isOnlyState,
        permanent);
  }

  /** Returns a task of this kind with a random id. */
  public TypedTask<R> task(P payload) {
    HandledKinds.checkPolicy(this);
    List<String> warnings = new ArrayList<>();
    Bytes bytes =
        accept(
            "the payload of kind '%s'".formatted(name()),
            Values.write(payload, payloadType.getType(), Classes.ofKind(isStrict())),
            warnings::add);
    warnings.forEach(ValueLog::log);
    return new TypedTask<>(this, Task.of(name()).payload(bytes), false, warnings);
  }

  /** Returns the bytes of a value for a task of this kind, or refuses it because of its loss. */
  Bytes accept(String place, WrittenValue value, Consumer<String> warn) {
    try {
      return value.accept(place, isStrict(), warn);
    } catch (IllegalArgumentException e) {
      throw new InvalidTaskException("the mesh " + e.getMessage());
    }
  }

  public String name() {
    return policy.kind();
  }

  public int retries() {
    return policy.retries();
  }

  public Task.Backoff backoff() {
    return policy.timing().backoff().orElseThrow();
  }

  public Optional<Duration> timeout() {
    return policy.timing().timeout();
  }

  public Optional<Duration> retention() {
    return retention;
  }

  public int concurrency() {
    return concurrency;
  }

  public int keepAlive() {
    return keepAlive;
  }

  public Duration undoGrace() {
    return undoGrace;
  }

  public boolean isStrict() {
    return rigour != Rigour.LENIENT;
  }

  public boolean isExact() {
    return rigour == Rigour.EXACT;
  }

  public boolean isOnlyState() {
    return isOnlyState;
  }

  @Override
  public String toString() {
    return name();
  }
}
