package dev.mesh.task.checks;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.checks.Inputs.Input;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The steps and children of a run in the order of their calls, and its end.
 *
 * @param outcome {@link Outcome#STEP} if a replay has halted before a step, or lacks a value
 * @param end in words
 */
record Trace(List<Call> calls, Outcome outcome, String end) {
  private static final String WORLD = "rule 1 (only steps touch the world)";
  private static final String MEMORY = "rule 2 (a step speaks only by its result)";
  private static final String WAITS = "rule 5 (outside steps, wait only for your task)";
  private static final int MAX_EXCERPT = 200;

  record Call(String entry, Map<String, Input> inputs) {}

  static Trace of(List<Call> calls, RunOutput end, List<HistoryEntry> history) {
    StringBuilder words =
        new StringBuilder(
            switch (end.outcome()) {
              case SUCCESS -> "returned '%s'".formatted(end.output().asUtf8());
              case SUSPENDED -> "waited for " + History.Wait.fromBytes(end.output()).entries();
              case CONTINUED ->
                  "continued with '%s'"
                      .formatted(Continuation.fromBytes(end.output()).payload().asUtf8());
              default -> "failed (%s)".formatted(end.output().asUtf8());
            });
    lastState(end, history)
        .ifPresent(it -> words.append(" and left the state ").append(it.asUtf8()));
    return new Trace(List.copyOf(calls), end.outcome(), words.toString());
  }

  /** Returns the last state of the key in a report, unless the key has that state already. */
  private static Optional<Bytes> lastState(RunOutput end, List<HistoryEntry> history) {
    Optional<Bytes> last = Optional.empty();
    for (StepRequest request : end.requests()) {
      if (request instanceof StepRequest.Plain plain
          && plain.command() instanceof StepCommand.Store it
          && EntryKind.NEXT_KEY_STATE.matches(it.name())) {
        last = Optional.of(it.value());
      }
    }
    Optional<Bytes> stored =
        Stream.of(EntryKind.NEXT_KEY_STATE, EntryKind.KEY)
            .flatMap(kind -> history.stream().filter(it -> it.kind() == kind))
            .map(HistoryEntry::result)
            .findFirst();
    return last.equals(stored) ? Optional.empty() : last;
  }

  /** Returns the first difference of a replay, with its rule; empty if none is certain. */
  Optional<String> finding(String task, Trace replay, Supplier<Trace> secondReplay) {
    return difference(replay, secondReplay)
        .map(it ->
            "task '%s' breaks %s. Let a step return each value that can differ between runs; see runtime/docs/start/rules.md"
                .formatted(task, it));
  }

  private Optional<String> difference(Trace replay, Supplier<Trace> secondReplay) {
    boolean waits = outcome == Outcome.SUSPENDED; // a new event lets its replay go further
    boolean hasHalted = replay.outcome == Outcome.STEP;
    Trace second = null;
    for (int index = 0; index < Math.max(calls.size(), replay.calls.size()); index++) {
      if ((index == calls.size() && waits) || (index == replay.calls.size() && hasHalted)) {
        return Optional.empty();
      } else if (!move(index).equals(replay.move(index))) {
        return Optional.of(
            "%s, %s or %s: as call %d, the handler %s, but in a replay it %s"
                .formatted(WORLD, MEMORY, WAITS, index + 1, move(index), replay.move(index)));
      }
      for (Map.Entry<String, Input> input : calls.get(index).inputs().entrySet()) {
        Input first = input.getValue();
        Optional<Input> again = replay.otherValue(index, input.getKey(), first);
        boolean isChangeable = !first.holders().isEmpty();
        if (again.isPresent() && isChangeable) {
          // A step may rightly change a list, so such data counts only if two replays disagree.
          second = second == null ? secondReplay.get() : second;
          again =
              second.otherValue(index, input.getKey(), again.get()).isPresent()
                  ? again
                  : Optional.empty();
        }
        if (again.isPresent()) {
          String text = again.get().text();
          return Optional.of(
              "%s: the input '%s' of '%s' was %s, but in a replay it was %s"
                  .formatted(
                      isChangeable ? WORLD : WORLD + " or " + MEMORY,
                      input.getKey(),
                      calls.get(index).entry(),
                      excerpt(first.text(), text),
                      excerpt(text, first.text())));
        }
      }
    }
    return waits || hasHalted || end.equals(replay.end)
        ? Optional.empty()
        : Optional.of(
            "%s or %s: the handler %s, but in a replay it %s"
                .formatted(WORLD, MEMORY, excerpt(end, replay.end), excerpt(replay.end, end)));
  }

  private Optional<Input> otherValue(int index, String path, Input known) {
    return index < calls.size()
        ? Optional.ofNullable(calls.get(index).inputs().get(path)).filter(known::differsFrom)
        : Optional.empty();
  }

  private String move(int index) {
    return index < calls.size()
        ? "called '%s'".formatted(calls.get(index).entry())
        : excerpt(end, "");
  }

  /** Cuts a long text down to the place where it differs from another. */
  private static String excerpt(String text, String other) {
    int start =
        Math.max(0, Arrays.mismatch(text.toCharArray(), other.toCharArray()) - MAX_EXCERPT / 2);
    int stop = Math.min(text.length(), start + MAX_EXCERPT);
    return (start > 0 ? "..." : "")
        + text.substring(start, stop)
        + (stop < text.length() ? "..." : "");
  }
}
