package dev.mesh.task.replay.history;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TasksException;
import dev.mesh.task.failure.FailureEntries;
import dev.mesh.task.failure.FirstCopy;
import dev.mesh.task.failure.Refusals;
import dev.mesh.task.failure.UnreadableFailure;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunTexts;
import dev.mesh.task.steps.OutcomeUnknown;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The failures that a handler sees. A failure is stored only when the handler goes on from it; one
 * that ends the attempt is tried again. {@link FailureEntries} has the form of an entry.
 */
public final class StoredFailures {
  private static final int MAX_CAUSES = 20;

  /** The failures that the handler has got and not yet acted on, by step. */
  private final Map<String, Throwable> seen = new LinkedHashMap<>();

  /** The failures that every later run gets, too. */
  private final Map<String, Throwable> stored = new HashMap<>();

  /** The length of the try behind each failure in {@link #seen}. */
  private final Map<String, Long> tookMillis = new HashMap<>();

  /** The copies that an exact run has made, by the exceptions that the handler gets. */
  private final IdentityHashMap<Throwable, FirstCopy> copies = new IdentityHashMap<>(0);

  /** The same copies, for a thread that does not hold the gate. */
  private final Queue<FirstCopy> frameless = new ConcurrentLinkedQueue<>();

  private final RunEnd end;
  private final RunHost host;
  private final RunWarnings warnings;
  private final Supplier<HandlerRules> rules;
  private ClassLoader loader = StoredFailures.class.getClassLoader();

  public StoredFailures(
      RunEnd end, RunHost host, Supplier<HandlerRules> rules, RunWarnings warnings) {
    this.warnings = warnings;
    this.rules = rules;
    this.end = end;
    this.host = host;
  }

  /** Sets the class loader that knows the handler's exceptions. */
  public void loadClassesWith(ClassLoader handlers) {
    loader = handlers;
  }

  /** Returns what the handler gets from a task that has ended without a result. */
  public Throwable ofTask(String name, String why, RunHistory history) {
    if (rules.get().hasExactKind() && seen.containsKey(name)) {
      return seen.get(name); // an ending knows a failure by its object
    }
    Optional<RunHistory.Entry> supplied = history.suppliedFailure(name);
    if (supplied.isPresent()) {
      return new PermanentFailure(supplied.get().value().asUtf8());
    } else if (history.has(EntryKind.UNKNOWN_OUTCOME.entry(name))) {
      return new OutcomeUnknown("the outcome of '%s' is unknown: %s".formatted(name, why));
    }
    Optional<RunHistory.Entry> winner = history.find(EntryKind.WINNER.entry(name));
    if (winner.isPresent()) {
      return new TasksException.Superseded(why, winner.get().value().asUtf8());
    }
    Optional<Throwable> cause =
        rules.get().passesExceptions()
            ? rules.get().policy().orElseThrow().causeOf(name, history, loader)
            : Optional.empty();
    return cause.orElseGet(() ->
        KindPolicy.storedCauseOf(name, history)
            .map(it -> TasksException.ofFailedChild(why, it))
            .orElseGet(() -> new TasksException(TasksException.Code.NOT_COMPLETED, why)));
  }

  /** Returns the exception that the handler gets from a step that has just failed. */
  Throwable forHandler(Throwable thrown) {
    Optional<FirstCopy> copy = copyOf(thrown);
    copy.ifPresent(it -> copies.put(it.copy(), it));
    copy.ifPresent(frameless::add);
    return copy.map(FirstCopy::copy).orElse(thrown);
  }

  private Optional<FirstCopy> copyOf(Throwable thrown) {
    return rules.get().copiesFailures()
        ? FirstCopy.of(thrown, RunTexts::shortenError, loader, host.level())
        : Optional.empty();
  }

  /** Gives all copies their real stack traces, once the handler can no longer act on them. */
  public void revealFrames() {
    frameless.forEach(FirstCopy::revealFrames);
  }

  /** Returns the exception as its step has thrown it, for people to read. */
  public Throwable originalOf(Throwable failure) {
    return copies.containsKey(failure) ? copies.get(failure).original() : failure;
  }

  public void seen(String step, Throwable failure, long tryMillis) {
    tookMillis.put(step, tryMillis);
    seen.putIfAbsent(step, failure);
  }

  /** Returns whether a step or another task has failed with this exception. */
  public boolean isOfStep(Throwable failure) {
    return seen.containsValue(failure) || stored.containsValue(failure);
  }

  /** Returns the steps and the other tasks whose failure this exception is, or has as a cause. */
  public List<String> sourcesOf(Throwable failure) {
    List<Throwable> chain = withCauses(failure).toList();
    return Stream.concat(seen.entrySet().stream(), stored.entrySet().stream())
        .filter(it -> chain.contains(it.getValue()) || chain.contains(unwrap(it.getValue())))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns those of these calls whose own failure is or has an unknown outcome. */
  public Stream<String> sourcesOfUnknown(Throwable failure) {
    return sourcesOf(failure).stream()
        .filter(it ->
            withCauses(stored.getOrDefault(it, seen.get(it)))
                .anyMatch(OutcomeUnknown.class::isInstance));
  }

  public void storeSeen(RunHistory history) throws InterruptedException {
    for (Map.Entry<String, Throwable> it : seen.entrySet()) {
      history.store(
          EntryKind.FAILED.entry(it.getKey()), toJson(it.getValue()), tookMillis.get(it.getKey()));
      stored.put(it.getKey(), it.getValue());
    }
    seen.clear();
    tookMillis.clear();
  }

  Bytes toJson(Throwable failure) {
    Optional<FirstCopy> copy = Optional.ofNullable(copies.get(failure)).or(() -> copyOf(failure));
    if (copy.isPresent()) {
      boolean isRefusal =
          rules.get().waitsForFix()
              && Behaviour.WAITS_FOR_FIX.isAt(host.level())
              && Refusals.isRefusal(originalOf(failure));
      return isRefusal ? Refusals.marked(copy.get().entry()) : copy.get().entry();
    }
    return FailureEntries.write(
        failure,
        RunTexts::shortenError,
        !host.takesNotes(),
        type ->
            warnings.add(
                "the mesh cannot keep a %s as it is: later runs lack parts of it, which the worker's log names; do not branch on these"
                    .formatted(type)));
  }

  /** Returns the failure that an earlier run has acted on. */
  public Throwable restore(String step, Bytes entry) {
    return stored.computeIfAbsent(step, any -> read(step, entry));
  }

  /** Returns the failure of an entry, or ends the run if this code cannot rebuild all of it. */
  Throwable read(String step, Bytes entry) {
    try {
      Throwable failure = FailureEntries.read(entry, loader);
      return rules.get().waitsForFix() ? Refusals.restored(failure, entry) : failure;
    } catch (UnreadableFailure e) {
      throw end.wrongVersion(
          "an earlier run has got a failure from '%s', which this code cannot create again: %s; %s, and retry this task"
              .formatted(step, e.getMessage(), e.remedy()));
    }
  }

  /** Returns whether a failure is or wraps a stored one, so that a retry would end the same way. */
  public boolean comesAgain(Throwable failure) {
    return withCauses(failure).anyMatch(stored::containsValue);
  }

  /**
   * Removes a stored failure that ends the attempt, if the handler has done nothing since but
   * pause. Returns whether the next attempt will run its step again.
   *
   * @param finalSteps the steps whose failures must stay
   */
  public boolean undo(Throwable failure, RunHistory history, List<String> finalSteps)
      throws InterruptedException {
    Optional<Removal> removal = removalOf(failure, history, finalSteps);
    if (removal.isPresent()) {
      history.undo(removal.get().step(), removal.get().entries());
    }
    return removal.isPresent();
  }

  /** Returns the answer of {@link #undo}, and changes nothing. */
  public boolean canUndo(Throwable failure, RunHistory history, List<String> finalSteps) {
    return removalOf(failure, history, finalSteps).isPresent();
  }

  private record Removal(String step, List<String> entries) {}

  private Optional<Removal> removalOf(
      Throwable failure, RunHistory history, List<String> finalSteps) {
    List<Throwable> chain = withCauses(failure).toList();
    String step =
        stored.keySet().stream()
            .filter(it -> chain.contains(stored.get(it)))
            .min(Comparator.comparingInt(it -> history.positionOf(EntryKind.FAILED.entry(it))))
            .orElseThrow();
    int from = history.positionOf(EntryKind.FAILED.entry(step));
    List<String> since = history.names((name, entry) -> entry.position() >= from && isTrace(name));
    boolean hasOnlyPaused =
        history.isReplayed()
            && since.stream().allMatch(it -> EntryKind.FAILED.kindOfSubject(it) == EntryKind.STEP)
            && since.stream().map(EntryKind.FAILED::subjectOf).noneMatch(finalSteps::contains);
    return hasOnlyPaused ? Optional.of(new Removal(step, since)) : Optional.empty();
  }

  /** Returns whether an entry shows that the handler has done more than start a timer. */
  private static boolean isTrace(String name) {
    EntryKind started = EntryKind.START.kindOfSubject(name);
    return EntryKind.of(name).isActOfHandler()
        && started != EntryKind.SLEEP
        && started != EntryKind.TIMER;
  }

  public static Stream<Throwable> withCauses(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
  }

  /** Returns the exception that futures have wrapped. */
  public static Throwable unwrap(Throwable failure) {
    boolean isWrapper =
        failure instanceof CompletionException || failure instanceof ExecutionException;
    return isWrapper && failure.getCause() != null ? unwrap(failure.getCause()) : failure;
  }
}
