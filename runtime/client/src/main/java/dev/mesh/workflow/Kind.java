package dev.mesh.workflow;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.json.modules.ValueLog;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.json.roundtrip.WrittenValue.Classes;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.spec.Attempts;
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
 * Kind<Order, String> order = Kind.workflow("order", Order.class, String.class);
 * mesh.workflows().handle(order, (it, steps) -> "thanks, " + it.customer());
 * String receipt = mesh.workflows().start(order.task(new Order("Ada", 4200))).result();
 * }</pre>
 *
 * <p>Declare a kind with {@link #workflow} if its handler has steps, and with {@link #job} if its
 * handler is ordinary code.
 *
 * <p>Values are JSON, except that a {@code byte[]} travels as it is; {@code Void} stands for none.
 * The policy is that of the kind which the handler was registered with, whoever has submitted the
 * task. Immutable: the methods that take a value return a copy, or throw {@link
 * InvalidTaskException}.
 */
public final class Kind<P, R> {
  static final Duration WORKFLOW_GRACE = Duration.ofSeconds(30);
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

  /** The options of a kind. Only {@link #with} changes them, in a copy that no kind has yet. */
  private static final class Options {
    /** Holds and checks the name, the retries, the back-off and the time-out. */
    Task policy;

    boolean namesRetries;
    int concurrency = CONCURRENCY;
    int keepAlive;
    Duration undoGrace = Duration.ZERO;
    Optional<Duration> retention = Optional.empty();
    Rigour rigour = Rigour.LENIENT;
    boolean isOnlyState;
    boolean waitsForFix;
    boolean isJob;
    Set<Class<?>> permanent = Set.of();

    Options(Task policy) {
      this.policy = policy;
    }

    Options(Options other) {
      policy = other.policy;
      namesRetries = other.namesRetries;
      concurrency = other.concurrency;
      keepAlive = other.keepAlive;
      undoGrace = other.undoGrace;
      retention = other.retention;
      rigour = other.rigour;
      isOnlyState = other.isOnlyState;
      waitsForFix = other.waitsForFix;
      isJob = other.isJob;
      permanent = other.permanent;
    }
  }

  private final Options options;

  private Kind(TypeReference<P> payloadType, TypeReference<R> resultType, Options options) {
    this.payloadType = Objects.requireNonNull(payloadType);
    this.resultType = Objects.requireNonNull(resultType);
    this.options = options;
  }

  /**
   * Returns a kind for handlers with steps. It is {@link #exact}, {@linkplain #waitForFix waits for
   * a fix}, and has an {@link #undoGrace(Duration)} of 30 s. The other options are those of {@link
   * #of}.
   */
  public static <P, R> Kind<P, R> workflow(String name, Class<P> payload, Class<R> result) {
    return workflow(name, Values.<P>referenceTo(payload), Values.<R>referenceTo(result));
  }

  /** Returns a workflow's kind with generic types. */
  public static <P, R> Kind<P, R> workflow(
      String name, TypeReference<P> payload, TypeReference<R> result) {
    return of(name, payload, result).exact().waitForFix().undoGrace(WORKFLOW_GRACE);
  }

  /**
   * Returns an {@link #exact} kind whose whole handler is one step, see {@link Job}. The other
   * options are those of {@link #of}.
   */
  public static <P, R> Kind<P, R> job(String name, Class<P> payload, Class<R> result) {
    return job(name, Values.<P>referenceTo(payload), Values.<R>referenceTo(result));
  }

  /** Returns a job's kind with generic types. */
  public static <P, R> Kind<P, R> job(
      String name, TypeReference<P> payload, TypeReference<R> result) {
    return of(name, payload, result).exact().with(it -> it.isJob = true);
  }

  /**
   * Returns a kind with 10 retries, pauses from 200 ms to 30 s, no time-out, and 64 tasks at a time
   * at each worker. In new code, use {@link #workflow} or {@link #job}, which add to these
   * defaults.
   *
   * @param name 1 to 100 characters of {@code [A-Za-z0-9._-]}
   */
  public static <P, R> Kind<P, R> of(String name, Class<P> payload, Class<R> result) {
    return of(name, Values.<P>referenceTo(payload), Values.<R>referenceTo(result));
  }

  /**
   * Returns a kind with generic types, such as a list of records. In new code, use {@link
   * #workflow(String, TypeReference, TypeReference)} or {@link #job(String, TypeReference,
   * TypeReference)}.
   */
  public static <P, R> Kind<P, R> of(
      String name, TypeReference<P> payload, TypeReference<R> result) {
    Task policy =
        Task.of(Objects.requireNonNull(name, "the kind's name is null"))
            .retries(Attempts.DEFAULT_RETRIES)
            .backoff(FIRST_PAUSE, LONGEST_PAUSE);
    return new Kind<>(payload, result, new Options(policy));
  }

  /**
   * Sets the retries of a task, and of each step that names none: 0 to 100. A task that has used
   * them up fails, even if its kind {@linkplain #waitForFix waits for a fix}.
   */
  public Kind<P, R> retries(int count) {
    return with(it -> it.policy = it.policy.retries(count)).with(it -> it.namesRetries = true);
  }

  /** Sets the pause before the first retry, which doubles up to {@code longest}. */
  public Kind<P, R> backoff(Duration first, Duration longest) {
    return with(it -> it.policy = it.policy.backoff(first, longest));
  }

  /**
   * Lets these exceptions and their subclasses count as a {@code PermanentFailure}, in the handler
   * and in all its steps. Adds to those of earlier calls.
   */
  @SafeVarargs
  public final Kind<P, R> doNotRetry(Class<? extends Exception>... types) {
    Set<Class<?>> all = new HashSet<>(options.permanent);
    for (Class<?> it : types) {
      all.add(it);
    }
    return with(it -> it.permanent = Set.copyOf(all));
  }

  /** Returns whether {@link #doNotRetry} covers this failure. */
  @API(status = API.Status.INTERNAL)
  public boolean doesNotRetry(Throwable failure) {
    return options.permanent.stream().anyMatch(it -> it.isInstance(failure));
  }

  /** Fails a run of the handler that takes longer than this. Its waits do not count. */
  public Kind<P, R> timeout(Duration limit) {
    return with(it -> it.policy = it.policy.timeout(limit));
  }

  /** Sets how many tasks of this kind a worker runs at a time: 1 to 10,000. */
  public Kind<P, R> concurrency(int count) {
    if (count < 1 || count > MAX_CONCURRENCY) {
      throw new InvalidTaskException(
          "the concurrency %d of kind '%s' is not in 1 to %d"
              .formatted(count, name(), MAX_CONCURRENCY));
    }
    return with(it -> it.concurrency = count);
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
    return with(it -> it.keepAlive = runs);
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
    return with(it -> it.undoGrace = time);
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
    return with(it -> it.retention = Optional.of(time));
  }

  /**
   * Refuses each value that would not arrive as it was, in place of a warning. A payload or a
   * signal then throws {@link InvalidTaskException}, and a value of the handler fails its task for
   * good.
   */
  public Kind<P, R> strict() {
    return isExact() ? this : with(it -> it.rigour = Rigour.STRICT);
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
    return with(it -> it.rigour = Rigour.EXACT);
  }

  /**
   * Promises that the handler changes nothing but the state of its task's key. A worker may then
   * run several tasks of a key in a row and report them together, which makes a busy key many times
   * faster. Such a run may be dropped and repeated, also for a task that is then cancelled.
   */
  public Kind<P, R> onlyState() {
    return with(it -> it.isOnlyState = true);
  }

  /**
   * Lets only a decision fail a task and undo its work: a permanent or final failure, retries that
   * you have named, a cancel or a deadline. After any other exception, a refused value or a wrong
   * version, the task stays open, and is tried again at a slow pace. Its attached children do the
   * same. Only for an {@link #exact} kind, from feature level 5 on.
   */
  public Kind<P, R> waitForFix() {
    return with(it -> it.waitsForFix = true);
  }

  private Kind<P, R> with(Consumer<Options> change) {
    Options next = new Options(options);
    change.accept(next);
    return new Kind<>(payloadType, resultType, next);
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
    return options.policy.kind();
  }

  public int retries() {
    return options.policy.retries();
  }

  public Task.Backoff backoff() {
    return options.policy.timing().backoff().orElseThrow();
  }

  public Optional<Duration> timeout() {
    return options.policy.timing().timeout();
  }

  public Optional<Duration> retention() {
    return options.retention;
  }

  public int concurrency() {
    return options.concurrency;
  }

  public int keepAlive() {
    return options.keepAlive;
  }

  public Duration undoGrace() {
    return options.undoGrace;
  }

  public boolean isStrict() {
    return options.rigour != Rigour.LENIENT;
  }

  public boolean isExact() {
    return options.rigour == Rigour.EXACT;
  }

  public boolean isOnlyState() {
    return options.isOnlyState;
  }

  public boolean waitsForFix() {
    return options.waitsForFix;
  }

  public boolean isJob() {
    return options.isJob;
  }

  /** Returns whether {@link #retries(int)} was called. */
  @API(status = API.Status.INTERNAL)
  public boolean namesRetries() {
    return options.namesRetries;
  }

  Set<Class<?>> permanent() {
    return options.permanent;
  }

  @Override
  public String toString() {
    return name();
  }
}
