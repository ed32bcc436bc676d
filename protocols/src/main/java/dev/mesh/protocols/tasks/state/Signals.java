package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.QueuedSignals;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.StepNames.Author;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The rules for the signals of a task. The signals of one name are a queue in its history. */
final class Signals {

  /** An ended task counts its untaken signals for so many names, and the others together. */
  private static final int MAX_UNTAKEN_NAMES = 20;

  // The limits of data format 4, whose entries must keep their verdicts.
  private static final int OLD_MAX = 1_000;
  private static final int OLD_MAX_BYTES = 128 * 1024;

  private final LedgerState state;
  private final CurrentEntry entry;

  Signals(LedgerState state) {
    this.state = state;
    this.entry = state.entry;
  }

  /** Stores the first signal of a name. */
  Verdict first(TaskRow task, Step signal) {
    return add(task, signal, List.of(signal));
  }

  /** Stores a signal behind the others of its name, unless the task has one with the same id. */
  Verdict queue(TaskRow task, Step signal, String id) {
    Steps steps = task.record().steps();
    String name = StepNames.signalOf(signal.name());
    Step sent = Requests.sent(signal, id);
    String next = StepNames.signal(name, count(steps, name) + 1);
    return add(task, sent, List.of(sent, new Step(next, signal.at(), signal.result())));
  }

  /**
   * Queues a signal for the open task with an id, or for a new one. An ended task hands its streams
   * and the ids of its signals on to the new one, so that a repeated call has no second effect, and
   * a reader misses nothing.
   *
   * @return {@code DONE} only if the task is new; {@code STALE} if the id cannot be used now
   */
  Verdict queueOrStart(String id, TaskContent content, Step signal, String signalId) {
    Optional<TaskRecord> known = state.kept.findWhole(id);
    Step sent = Requests.sent(signal, signalId);
    Optional<Step> earlier = known.flatMap(it -> it.steps().find(sent.name()));
    if (earlier.isPresent()) {
      return earlier.get().result().equals(sent.result()) ? Verdict.EXISTS : Verdict.CONFLICT;
    } else if (state.kept.obstacleToStart(id, content.readKind()).isPresent()) {
      return Verdict.STALE;
    } else if (known.filter(TaskRecord::isOpen).isPresent()) {
      Verdict queued =
          queue(state.children.settled(state.find(id).orElseThrow()), signal, signalId);
      return queued == Verdict.DONE ? Verdict.EXISTS : queued;
    }
    state.kept.delete(id, /* keepsStreams= */ true);
    known
        .flatMap(TaskRecord::award)
        .ifPresent(
            last -> state.belongings.chunksOf(id).ifPresent(it -> it.continued(last.token())));
    List<Step> ids = known.map(it -> QueuedSignals.latestIds(it.steps())).orElse(List.of());
    state.accept(state.newTask(id, content).with(plus(Steps.of(ids), List.of(sent, signal))));
    state.belongings.moveStreams(state.find(id).orElseThrow());
    return Verdict.DONE;
  }

  /** Counts the signals of a name by a binary search, because their numbers have no gaps. */
  private static int count(Steps steps, String name) {
    int count = 0;
    for (int step = Integer.highestOneBit(Steps.MAX); step > 0; step /= 2) {
      count += steps.has(StepNames.signal(name, count + step)) ? step : 0;
    }
    return count;
  }

  /** Adds entries, unless the history has the one that identifies the signal. */
  private Verdict add(TaskRow task, Step identity, List<Step> entries) {
    Steps steps = task.record().steps();
    Optional<Step> known = steps.find(identity.name());
    if (known.isPresent()) {
      return known.get().result().equals(identity.result()) ? Verdict.EXISTS : Verdict.CONFLICT;
    } else if (!hasRoom(steps, entries)) {
      return Verdict.TOO_MANY;
    }
    state.replace(task, task.informed(before -> plus(before, entries), entry.stamp));
    return Verdict.DONE;
  }

  private static Steps plus(Steps steps, List<Step> entries) {
    Steps all = steps;
    for (Step step : entries) {
      all = all.plus(step);
    }
    return all;
  }

  private boolean hasRoom(Steps steps, List<Step> entries) {
    int bytes = entries.stream().mapToInt(Step::bytes).sum();
    if (entry.isStamped) {
      return steps.hasRoom(Author.SENDER, entries.size(), bytes, state.bounds)
          && state.belongings.fits(steps, entries.get(entries.size() - 1));
    }
    List<Step> old = steps.finished().stream().filter(Step::isSignal).toList();
    return old.size() < OLD_MAX
        && old.stream().mapToInt(Step::bytes).sum() + bytes <= OLD_MAX_BYTES;
  }

  /** Returns, for each name, the last of these signals that the history has. */
  static List<String> lastOf(Steps steps, List<String> taken) {
    Set<String> named = new LinkedHashSet<>(taken);
    Map<String, String> last = new LinkedHashMap<>();
    steps.finished().stream()
        .map(Step::name)
        .filter(named::contains)
        .forEach(it -> last.put(StepNames.signalOf(it), it));
    return List.copyOf(last.values());
  }

  /** Returns the history of an ended task with the numbers of the signals that it has not taken. */
  static Steps withUntaken(Steps steps, long now) {
    Map<String, Integer> counts = new LinkedHashMap<>();
    for (Step step : steps.finished()) {
      if (step.isSignal() && !steps.has(StepNames.TAKEN + step.name())) {
        String name = StepNames.signalOf(step.name());
        boolean isNamed = counts.containsKey(name) || counts.size() < MAX_UNTAKEN_NAMES;
        counts.merge(isNamed ? name : "", 1, Integer::sum);
      }
    }
    List<Step> marks = new ArrayList<>();
    counts.forEach(
        (name, count) ->
            marks.add(new Step(StepNames.UNTAKEN + name, now, Bytes.utf8("" + count))));
    return plus(steps, marks);
  }
}
