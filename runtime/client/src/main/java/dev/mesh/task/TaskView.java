package dev.mesh.task;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.data.TaskFailure;
import dev.mesh.task.data.UnreadSignal;
import dev.mesh.task.data.UnreadSignals;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The state of a task at one moment. Immutable.
 *
 * @param why the reason why a queued task waits
 * @param history the events of the task so far, oldest first; empty in listings
 * @param stale true if this peer reaches no majority and answered from its own copy
 * @param whyCode the reason for programs: {@code no-handler}, {@code no-capability} or {@code
 *     no-slots}. Empty for any other reason, and from a peer of 0.3
 */
public record TaskView(
    String id,
    String kind,
    TaskStatus status,
    @Wire.Flat Attempt latest,
    @Wire.Flat Output output,
    Optional<String> why,
    List<Entry> history,
    @Wire.Sparse boolean stale,
    Optional<String> whyCode) {

  public TaskView {
    history = List.copyOf(history);
    whyCode = Objects.requireNonNullElse(whyCode, Optional.empty()); // absent in JSON of 0.3
  }

  /** Creates a view without a {@code whyCode}. */
  public TaskView(
      String id,
      String kind,
      TaskStatus status,
      Attempt latest,
      Output output,
      Optional<String> why,
      List<Entry> history,
      boolean stale) {
    this(id, kind, status, latest, output, why, history, stale, Optional.empty());
  }

  /**
   * Creates a view from the components that it had before they were grouped.
   *
   * @deprecated use the constructor with {@link Attempt} and {@link Output}
   */
  @Deprecated
  @SuppressWarnings("InlineMeSuggester")
  public TaskView(
      String id,
      String kind,
      TaskStatus status,
      Optional<PeerId> peer,
      int attempt,
      long token,
      Optional<Bytes> result,
      Optional<String> error,
      List<Entry> history,
      Optional<String> why,
      Optional<String> progress,
      boolean stale) {
    this(
        id,
        kind,
        status,
        new Attempt(peer, attempt, token, progress),
        new Output(result, error, List.of()),
        why,
        history,
        stale);
  }

  /**
   * The latest attempt to run a task.
   *
   * @param peer the peer that runs the task, or the last one that did
   * @param number counts the runs of the handler, from 1; 0 before the first run
   * @param token the fencing token; 0 before the first attempt. Tokens only grow
   * @param progress the latest note of the running handler
   * @param wakeUps how many of these runs only went on after a wait in {@link DurableSteps}. The
   *     page and the command line show {@code number - wakeUps} as the attempt
   */
  public record Attempt(
      Optional<PeerId> peer,
      @Wire.Name("attempt") int number,
      long token,
      Optional<String> progress,
      @Wire.Sparse int wakeUps) {
    public static final Attempt NONE = new Attempt(Optional.empty(), 0, 0, Optional.empty());

    /** Creates the attempt of a task that was never woken. */
    public Attempt(Optional<PeerId> peer, int number, long token, Optional<String> progress) {
      this(peer, number, token, progress, 0);
    }
  }

  /**
   * The output of a task's handler.
   *
   * @param result the handler's result, if the task has completed; empty in listings
   * @param error the reason why the task, or its latest attempt, has failed
   * @param steps the finished steps of the handler, and the signals that it got; empty in listings
   */
  public record Output(
      Optional<Bytes> result, Optional<String> error, @Wire.Sparse List<Step> steps) {
    public static final Output NONE = new Output(Optional.empty(), Optional.empty(), List.of());
  }

  /**
   * A finished step of a handler, see {@link DurableSteps}.
   *
   * @param peer empty for a signal
   * @param preview the beginning of the step's result
   */
  public record Step(
      String name, Instant time, Optional<PeerId> peer, @Wire.Note @Wire.Sparse Bytes preview) {}

  /**
   * An event in the life of a task.
   *
   * @param peer the peer that took part, if any
   * @param note an error or a reason; may be empty
   * @param wakeUps see {@link Attempt}
   */
  public record Entry(
      Instant time,
      TaskStatus status,
      Optional<PeerId> peer,
      int attempt,
      @Wire.Sparse String note,
      @Wire.Sparse int wakeUps) {
    /** Creates an event of a task that was never woken. */
    public Entry(Instant time, TaskStatus status, Optional<PeerId> peer, int attempt, String note) {
      this(time, status, peer, attempt, note, 0);
    }
  }

  /** Returns the state of a task that was submitted just now. */
  public static TaskView submitted(String id, String kind) {
    return new TaskView(
        id, kind, TaskStatus.QUEUED, Attempt.NONE, Output.NONE, Optional.empty(), List.of(), false);
  }

  /** Returns the same view, marked as possibly out of date. */
  public TaskView asStale() {
    return new TaskView(id, kind, status, latest, output, why, history, true, whyCode);
  }

  /** Returns the peer of the latest attempt. */
  public Optional<PeerId> peer() {
    return latest.peer();
  }

  /** Returns the number of the latest attempt; 0 before the first. */
  public int attempt() {
    return latest.number();
  }

  /** Returns the fencing token of the latest attempt; 0 before the first. */
  public long token() {
    return latest.token();
  }

  /** Returns the latest note of the running handler. */
  public Optional<String> progress() {
    return latest.progress();
  }

  /** Returns the handler's result, if the task has completed; empty in listings. */
  public Optional<Bytes> result() {
    return output.result();
  }

  /**
   * Returns the JSON of {@link DurableSteps#publish}, if there is any. A listing has it only
   * {@linkplain TaskSearch#withState on request}.
   */
  public Optional<Bytes> state() {
    return entry(EntryKind.STATE.entry());
  }

  /** Returns the id of the task that this debounced one has replaced; empty in listings. */
  public Optional<String> replaces() {
    return entry(EntryKind.REPLACES.entry()).map(Bytes::asUtf8);
  }

  /**
   * Returns the id of the task for which this debounced task or singleton was cancelled; empty in
   * listings.
   */
  public Optional<String> supersededBy() {
    return entry(EntryKind.SUPERSEDED.entry()).map(Bytes::asUtf8);
  }

  /**
   * Returns what the library of the task's handler has warned of, such as a value that has lost a
   * field on its way. Empty in listings.
   */
  public List<String> warnings() {
    return entry(EntryKind.WARNINGS.entry())
        .map(it -> it.asUtf8().lines().toList())
        .orElse(List.of());
  }

  /**
   * Returns the class, the causes and the stack of the latest exception in the task's handler or
   * its steps. Empty once the task has completed, and in listings.
   */
  public Optional<String> stack() {
    return entry(EntryKind.STACK.entry()).map(Bytes::asUtf8);
  }

  /**
   * Returns whether an exact task has got a cancel or has passed its deadline, and stays open until
   * its work has stopped and is undone.
   */
  public boolean isStopping() {
    return entry("stopping:").isPresent();
  }

  /**
   * Returns whether an exact task has failed with work that is neither finished nor undone. It
   * needs a retry, a cancel or a repair.
   */
  public boolean isStuck() {
    return entry("stuck:").isPresent();
  }

  /**
   * Returns the class and the fields of the exception with which an exact task has failed; empty in
   * listings.
   */
  public Optional<TaskFailure> failure() {
    return entry("failure:").flatMap(it -> TaskFailure.read(it.asUtf8()));
  }

  /**
   * Returns up to 20 of the signals that the handler has not taken; empty in listings, and below
   * feature level 4.
   */
  public List<UnreadSignal> unread() {
    return UnreadSignals.attachedTo(output.steps()).listed();
  }

  /** Returns the number of all such signals. */
  public int unreadCount() {
    return UnreadSignals.attachedTo(output.steps()).count();
  }

  private Optional<Bytes> entry(String name) {
    for (Step step : output.steps()) {
      if (step.name().equals(name)) {
        return Optional.of(step.preview());
      }
    }
    return Optional.empty();
  }

  /** Returns the reason why the task, or its latest attempt, has failed. */
  public Optional<String> error() {
    return output.error();
  }
}
