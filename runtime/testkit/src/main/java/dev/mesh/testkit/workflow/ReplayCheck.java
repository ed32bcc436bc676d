package dev.mesh.testkit.workflow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Trait;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides when a handler runs again from its top, and checks that it then makes the same move. A
 * move is the start of a step, a wait, or an end. The history alone cannot show such a difference,
 * because the interrupted move is not in it.
 */
final class ReplayCheck {
  private static final int MAX_SHOWN = 200;

  /** The entries for the failures of a step. The step's name follows the prefix. */
  private static final List<String> STEP_PREFIXES =
      List.of(EntryKind.FAILED.entry(), EntryKind.UNSEEN.entry(), EntryKind.RETRY.entry());

  /** A move in words, with the bytes that the words may show only in part. */
  private record Move(String text, Bytes output) {}

  private final String task;
  private final boolean isOn;

  /** The steps of this run whose work has begun, and whose outcome is not stored. */
  private final Set<String> unstored = new HashSet<>();

  /** The last step of this run whose outcome is stored, and the same of the run before. */
  private Optional<String> lastStep = Optional.empty();

  private String stepBeforeReplay = "";

  /** The number of events in the history when this run began. */
  private long events;

  private Optional<Move> expected = Optional.empty();
  private Optional<String> difference = Optional.empty();

  /** The chunks that all runs have sent, and those of them from outside steps. */
  private long chunks;

  private long outsideChunks;

  /** How many chunks from outside steps this run has yet to repeat. */
  private long repeats;

  ReplayCheck(String task, boolean isOn) {
    this.task = task;
    this.isOn = isOn;
  }

  boolean isOn() {
    return isOn;
  }

  void beginRun(History history) {
    if (isOn) {
      long before = events;
      events = history.entries().stream().filter(it -> isEvent(it.name())).count();
      // A signal or a timer that the last run did not know may rightly lead to another move.
      expected = expected.filter(any -> events == before);
      stepBeforeReplay = lastStep.orElse("");
      repeats = outsideChunks;
      lastStep = Optional.empty();
    }
  }

  private static boolean isEvent(String entry) {
    return EntryKind.of(entry).author() != EntryKind.Author.HANDLER
        && !EntryKind.of(entry).has(Trait.REPLACING);
  }

  /**
   * Returns a report whose chunks go on from those before the replay, because the ledger sees only
   * one run.
   */
  RunOutput withChunksOfOneRun(RunOutput report) {
    List<StepRequest> requests = new ArrayList<>();
    for (StepRequest request : report.requests()) {
      if (isOn
          && request instanceof StepRequest.Plain plain
          && plain.command() instanceof StepCommand.Store it
          && it.isChunk()) {
        String step = it.name().substring(it.name().lastIndexOf(':') + 1);
        if (!step.isEmpty() || --repeats < 0) {
          outsideChunks += step.isEmpty() ? 1 : 0;
          requests.add(
              new StepRequest.Plain(
                  new StepCommand.Store(EntryNames.chunk(++chunks, step), it.value())));
        }
      } else {
        requests.add(request);
      }
    }
    return new RunOutput(report.outcome(), report.output(), requests);
  }

  void stores(List<StepRequest> requests) {
    for (StepRequest request : requests) {
      String entry =
          request instanceof StepRequest.Child child
              ? child.name()
              : ((StepRequest.Plain) request).command().name();
      if (!EntryKind.of(entry).has(Trait.REPLACING) && !EntryKind.BEGUN.matches(entry)) {
        compare(new Move("went on to '%s'".formatted(entry), Bytes.EMPTY));
      }
      boolean hasPrefix = STEP_PREFIXES.stream().anyMatch(entry::startsWith);
      String step = hasPrefix ? entry.split(":", 3)[1] : entry;
      if (unstored.remove(step)) {
        lastStep = Optional.of(step);
      } else if (isOn && EntryKind.UNSEEN.matches(entry)) {
        unstored.add(step); // it may start at most once, so a replay would lose it
      }
    }
  }

  /** Returns whether the run must end now, before the work of this step. */
  boolean replaysBefore(String step) {
    Move move = new Move("went on to step '%s'".formatted(step), Bytes.EMPTY);
    // A replay must not lose the outcome of a parallel step, which is still under way.
    boolean replays = replaysBefore(move, unstored.isEmpty());
    if (isOn && !replays) {
      unstored.add(step);
    }
    return replays;
  }

  /** Returns whether only the requests of this end may be reported, before the next run. */
  boolean replaysBefore(RunOutput end) {
    stores(end.requests());
    // The order in which a run lists what it waits for means nothing.
    Move move =
        new Move(describe(end), end.outcome() == Outcome.SUSPENDED ? Bytes.EMPTY : end.output());
    if (end.outcome().isFailure() || end.outcome() == Outcome.WRONG_VERSION) {
      compare(move);
      return false;
    }
    return replaysBefore(move, true);
  }

  private boolean replaysBefore(Move move, boolean mayReplay) {
    compare(move);
    boolean replays = difference.isPresent() || (mayReplay && lastStep.isPresent());
    expected = Optional.of(move).filter(any -> replays);
    return replays;
  }

  private static String describe(RunOutput end) {
    return switch (end.outcome()) {
      case SUCCESS -> "returned '%s'".formatted(shown(end.output()));
      case SUSPENDED -> "waited for " + new TreeSet<>(History.Wait.fromBytes(end.output()).named());
      case CONTINUED ->
          "continued with '%s'".formatted(shown(Continuation.fromBytes(end.output()).payload()));
      default -> "failed (%s)".formatted(end.output().asUtf8());
    };
  }

  private static String shown(Bytes value) {
    return value.length() <= MAX_SHOWN
        ? value.asUtf8()
        : value.slice(0, MAX_SHOWN).asUtf8() + "...";
  }

  private void compare(Move actual) {
    if (difference.isEmpty() && expected.filter(it -> !it.equals(actual)).isPresent()) {
      difference =
          Optional.of(
              "task '%s' would not survive a crash after step '%s': its handler %s, but when it ran again from its top, it %s. Let a step return each value that can differ between runs (time, random numbers, outside state), and let no step set a variable that other code reads. See rules 1 and 2 in runtime/docs/start/rules.md."
                  .formatted(task, stepBeforeReplay, expected.get().text(), actual.text()));
    }
  }

  /** Throws outside the handler, which could catch the error. */
  void throwIfDifferent() {
    if (difference.isPresent()) {
      throw new AssertionError(difference.get());
    }
  }
}
