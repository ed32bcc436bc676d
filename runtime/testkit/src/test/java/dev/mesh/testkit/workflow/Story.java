package dev.mesh.testkit.workflow;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** What has happened in one play, as its handlers and its callers have seen it. */
final class Story {
  /** Orders all events, and has their time. */
  record When(long order, long millis) {
    boolean isBefore(When other) {
      return order < other.order;
    }
  }

  /** How a run has ended, if the mesh has accepted that end. */
  enum End {
    COMPLETED,
    /** An exact run has ended its task after the cancel. */
    CANCELLED,
    FAILED,
    FAILED_FOR_GOOD,
    WAITS,
    CONTINUED,
    WRONG_VERSION
  }

  sealed interface Event {
    When at();
  }

  record Entered(Op op, boolean isShielded, When at) implements Event {}

  record Started(Op op, When at) implements Event {}

  record Saw(String call, Op op, List<Op> awaited, String outcome, When at) implements Event {}

  /** The caller who has sent the signal with this value has got a reply. */
  record Replied(String signal, String reply, When at) implements Event {}

  /**
   * The tags, as {@code NAME=VALUE}, by which lists find the task before a step or after the run.
   */
  record Listed(Set<String> tags, When at) {}

  /** What a reader of a task's stream shows, by step. */
  record Screen(String stream, Map<String, List<String>> texts, When at) {}

  record Ballot(String vote, String voter, boolean approves) {}

  /** An operator has run the first task again from a step, after a preview of what runs again. */
  record Rerun(Op step, List<String> preview, When at) {}

  /** One time that the work of a step was done. */
  static final class Work implements Event {
    final Run run;
    final Op step;
    final When at;

    /** 0 if it has succeeded. */
    final int code;

    Optional<When> end = Optional.empty();

    /** The chunks that the work wants to emit, behind those from before its checkpoint. */
    final List<String> chunks = new ArrayList<>();

    /** The first chunks, if a clean-up has resumed the step. They stay in the task's stream. */
    List<String> beforeCleanup = List.of();

    /** The answers to the work; empty and 0 if it has not asked. */
    String key = "";

    int tryNumber;

    /** The number of the try whose checkpoint this one has loaded, or 0. */
    int resumesFrom;

    /** Whether this try has saved its number as its checkpoint. */
    boolean hasSaved;

    /** Whether the run was stopped before the mesh had the outcome. */
    boolean isInDoubt;

    Work(Run run, Op step, When at, int code) {
      this.run = run;
      this.step = step;
      this.at = at;
      this.code = code;
    }

    /** Takes over the chunks that an earlier try has emitted before its checkpoint. */
    void resume(Work earlier, int emitted) {
      List<String> kept = List.copyOf(earlier.chunks.subList(0, emitted));
      Collections.copy(chunks, kept);
      beforeCleanup = earlier.run.isCleanup == run.isCleanup ? earlier.beforeCleanup : kept;
    }

    /** Returns the chunks that belong in the stream of this work's run. */
    List<String> text() {
      return chunks.subList(beforeCleanup.size(), chunks.size());
    }

    @Override
    public When at() {
      return at;
    }

    @Override
    public String toString() {
      return "Work[%s, code=%d, isInDoubt=%b, %s]".formatted(step.id(), code, isInDoubt, at);
    }
  }

  /** One call of a handler. */
  static final class Run {
    final Thread thread = Thread.currentThread();
    final String task;
    final String part;
    final boolean isCleanup;
    final boolean isDeployed;
    final List<Event> events = new ArrayList<>();
    final List<Listed> listings = new ArrayList<>();

    /** When the mesh has last confirmed a report of this run. */
    Optional<When> confirmed = Optional.empty();

    Optional<End> end = Optional.empty();
    String result = "";
    boolean isExact;
    boolean hasOtherOrder;

    /** The warnings that the run has reported. */
    String warnings = "";

    /** The exception that the handler has thrown, if programs have a text for it. */
    Optional<String> thrown = Optional.empty();

    /** Whether the task has ended with this run. */
    boolean isLast;

    /** When its worker was lost or stopped, or its time was over. */
    Optional<When> stopped = Optional.empty();

    Run(String task, String part, boolean isCleanup, boolean isDeployed) {
      this.task = task;
      this.part = part;
      this.isCleanup = isCleanup;
      this.isDeployed = isDeployed;
    }

    /** Names its stream. Another child may get the id of one that the mesh has forgotten. */
    String stream() {
      return streamOf(id());
    }

    /** Returns the stream of the task, also if this run is its clean-up. */
    String streamOfTask() {
      return streamOf(task);
    }

    private String streamOf(String id) {
      return task.equals(Play.TASK) ? id : id + " " + part;
    }

    /** Returns the id under which the mesh has this run. */
    String id() {
      return isCleanup ? task + ":cleanup" : task;
    }

    boolean isStopped() {
      return stopped.isPresent();
    }

    boolean hasEnded(End... ends) {
      return end.filter(List.of(ends)::contains).isPresent();
    }

    <T extends Event> Stream<T> all(Class<T> type) {
      return events.stream().filter(type::isInstance).map(type::cast);
    }
  }

  /** A signal that the mesh has acknowledged. */
  record Signal(String name, String value, When at) {}

  final List<Run> runs = new ArrayList<>();
  final List<Work> works = new ArrayList<>();
  final List<Signal> signals = new ArrayList<>();
  final List<Screen> screens = new ArrayList<>();
  final List<Ballot> ballots = new ArrayList<>();

  /** When each vote was closed. */
  final Map<String, When> closedVotes = new HashMap<>();

  Optional<Rerun> rerun = Optional.empty();

  /** The manual retries of the first task. */
  final List<When> retries = new ArrayList<>();

  /** When the first task was cancelled or has expired. */
  Optional<When> cancel = Optional.empty();

  /** The exact tasks whose ending has cancelled their open children. */
  final Set<String> unwinding = new HashSet<>();

  /** What has disturbed the play, for the report of a failure. */
  final List<String> disturbances = new ArrayList<>();

  List<Work> worksOf(String part, Op step) {
    return works.stream()
        .filter(it -> it.run.part.equals(part) && it.step.id().equals(step.id()))
        .toList();
  }

  /** Returns whether a task may be cancelled: from outside, or by the ending of an ancestor. */
  boolean mayBeCancelled(String task) {
    return cancel.isPresent() || unwinding.stream().anyMatch(it -> task.startsWith(it + ":"));
  }

  List<Run> runsOf(String part) {
    return runs.stream().filter(it -> it.part.equals(part)).toList();
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder("%s %s%n%s%n".formatted(disturbances, rerun, signals));
    for (Run run : runs) {
      text.append(
          "%s %s%s%s:"
              .formatted(
                  run.task,
                  run.part,
                  run.isCleanup ? " clean-up" : "",
                  run.isDeployed ? " deployed" : ""));
      for (Event event : run.events) {
        if (event instanceof Saw it) {
          text.append(" %s=%s@%d".formatted(it.call(), it.outcome(), it.at().order()));
        } else if (event instanceof Work it) {
          text.append(" ").append(it);
        }
      }
      text.append(" -> %s %s%n".formatted(run.end.map(End::name).orElse("no end"), run.result));
    }
    return text.toString();
  }
}
