package dev.mesh.multijvm.judge.world;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Event;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A test kit or a mesh, as its callers see it. Each call may throw {@link Refusal}. */
public interface Stage {
  /** The mesh has refused a call. */
  final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1;

    public Refusal(String message) {
      super(message);
    }
  }

  /** The public view of a task. Absent texts are empty. {@code fix} says why it waits for one. */
  record View(
      String id,
      String status,
      boolean stopping,
      boolean stuck,
      String error,
      String fix,
      String state,
      List<String> warnings,
      int unread) {
    public boolean is(String... statuses) {
      return List.of(statuses).contains(status);
    }

    /** A cancel that overtakes a task's first report leaves the ending to a task of its own. */
    View with(View cleanup) {
      boolean isOpen = !cleanup.isOver();
      return new View(
          id,
          isOpen ? cleanup.status : status,
          isOpen,
          cleanup.stuck,
          cleanup.error,
          cleanup.fix,
          state,
          Stream.concat(warnings.stream(), cleanup.warnings.stream()).toList(),
          unread + cleanup.unread);
    }

    public boolean waitsForFix() {
      return !fix.isEmpty();
    }

    public boolean isOver() {
      return !stuck && is("completed", "failed", "cancelled", "expired");
    }
  }

  /** The call from which a task runs again, and the warnings of the plan. */
  record Rerun(String from, List<String> warnings) {}

  /** The calls whose undos a termination skips, and the warnings of its plan. */
  record Termination(List<String> skips, List<String> warnings) {}

  /**
   * The times of a stage.
   *
   * @param tick the unit of a program's durations
   * @param stepTimeout the time-out of a step that has one
   * @param patience the time without progress after which a task hangs
   */
  record Pace(boolean skipsTime, Duration tick, Duration stepTimeout, Duration patience) {}

  Pace pace();

  /** Returns the dialects to which a child can go. */
  default List<Dialect> otherDialects() {
    return List.of();
  }

  /** Starts a task from the fields that the interpreters also use for children. */
  void start(JsonNode task);

  /** Sends a signal, whose id may be empty. An empty value stands for one that is no text. */
  void signal(String task, String name, String value, String id);

  void signalOrStart(JsonNode task, String name, String value);

  /** Repeats a request. Returns its reply, "rejected", "no reply" or "not yet". */
  String ask(String task, String name, String value);

  void cancel(String task);

  void retry(String task);

  void skip(String task);

  /** Supplies a result, or a failure if the result is empty. */
  void supply(String task, String call, String result);

  /** Runs a task again from a call. Returns nothing on a stage that lacks this repair. */
  default Optional<Rerun> rerun(String task, String call) {
    return Optional.empty();
  }

  /** Frees an id for the child of a rerun. */
  default void delete(String task) {
    throw new Refusal("this stage deletes no task");
  }

  Termination terminate(String task);

  List<View> views(String idPrefix);

  String keyState(String key);

  /** Gives later runs the code with these words of {@code Trait}. */
  void deploy(String play, List<String> code);

  /** Lets time pass, also if a kit reports that a task waits for a fix. */
  void pass(Duration time);

  /** Tells whether an event can happen here. */
  boolean can(Event event);

  /** Stops, kills or freezes the worker, or changes the leader. */
  void disturb(Event event);

  /** Tells whether a kit has interrupted the step that is calling the partner. */
  boolean isCallerInterrupted();
}
