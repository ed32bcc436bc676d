package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.QueuedSignals;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.EntryKind;
import dev.mesh.protocols.tasks.ledger.EntryKind.Author;
import dev.mesh.protocols.tasks.ledger.EntryNames;
import dev.mesh.protocols.tasks.ledger.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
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

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final TaskStore tasks;
  private final Belongings belongings;

  Signals(
      WorkflowRules rules,
      CurrentEntry entry,
      LedgerBounds bounds,
      TaskStore tasks,
      Belongings belongings) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.tasks = tasks;
    this.belongings = belongings;
  }

  /** Stores the first signal of a name. */
  Verdict first(Change.Signal change) {
    Step signal = change.signal();
    return open(change.id()).map(task -> add(task, signal, List.of(signal))).orElse(Verdict.STALE);
  }

  private Optional<TaskRow> open(String id) {
    return tasks.find(id).filter(it -> it.record().isOpen()).map(rules.children::settled);
  }

  /** Stores a signal behind the others of its name, unless the task has one with the same id. */
  Verdict queue(Change.QueueSignal change) {
    return open(change.id())
        .map(task -> queue(task, change.signal(), change.signalId()))
        .orElse(Verdict.STALE);
  }

  private Verdict queue(TaskRow task, Step signal, String id) {
    Steps steps = task.record().steps();
    String name = EntryNames.signalOf(signal.name());
    Step sent = Requests.sent(signal, id);
    String next = EntryNames.signal(name, count(steps, name) + 1);
    return add(task, sent, List.of(sent, new Step(next, signal.at(), signal.result())));
  }

  /**
   * Queues a signal for the open task with an id, or for a new one. An ended task hands its streams
   * and the ids of its signals on to the new one, so that a repeated call has no second effect, and
   * a reader misses nothing.
   *
   * @return {@code DONE} only if the task is new; {@code STALE} if the id cannot be used now
   */
  Verdict queueOrStart(Change.SignalOrStart change) {
    String id = change.id();
    TaskContent content = change.content();
    Step signal = change.signal();
    Optional<TaskRecord> known = rules.kept.findWhole(id);
    Step sent = Requests.sent(signal, change.signalId());
    Optional<Step> earlier = known.flatMap(it -> it.steps().find(sent.name()));
    if (earlier.isPresent()) {
      return earlier.get().result().equals(sent.result()) ? Verdict.EXISTS : Verdict.CONFLICT;
    } else if (rules.kept.obstacleToStart(id, content.readKind()).isPresent()) {
      return Verdict.STALE;
    } else if (known.filter(TaskRecord::isOpen).isPresent()) {
      Verdict queued = queue(open(id).orElseThrow(), signal, change.signalId());
      return queued == Verdict.DONE ? Verdict.EXISTS : queued;
    }
    rules.kept.delete(id, /* keepsStreams= */ true);
    known
        .flatMap(TaskRecord::award)
        .ifPresent(last -> belongings.chunksOf(id).ifPresent(it -> it.continued(last.token())));
    List<Step> ids = known.map(it -> QueuedSignals.latestIds(it.steps())).orElse(List.of());
    tasks.accept(tasks.newTask(id, content).with(plus(Steps.of(ids), List.of(sent, signal))));
    belongings.moveStreams(tasks.find(id).orElseThrow());
    return Verdict.DONE;
  }

  /** Counts the signals of a name by a binary search, because their numbers have no gaps. */
  private static int count(Steps steps, String name) {
    int count = 0;
    for (int step = Integer.highestOneBit(Steps.MAX); step > 0; step /= 2) {
      count += steps.has(EntryNames.signal(name, count + step)) ? step : 0;
    }
    return count;
  }

  private Verdict add(TaskRow task, Step identity, List<Step> entries) {
    Steps steps = task.record().steps();
    int bytes = entries.stream().mapToInt(Step::bytes).sum();
    boolean hasRoom =
        steps.hasRoom(Author.SENDER, entries.size(), bytes, bounds)
            && belongings.fits(steps, entries.get(entries.size() - 1));
    return add(task, identity, entries, hasRoom);
  }

  /** Adds entries, unless the history has the one that identifies the signal. */
  Verdict add(TaskRow task, Step identity, List<Step> entries, boolean hasRoom) {
    Optional<Step> known = task.record().steps().find(identity.name());
    if (known.isPresent()) {
      return known.get().result().equals(identity.result()) ? Verdict.EXISTS : Verdict.CONFLICT;
    } else if (!hasRoom) {
      return Verdict.TOO_MANY;
    }
    tasks.replace(task, task.informed(before -> plus(before, entries), entry.stamp()));
    return Verdict.DONE;
  }

  private static Steps plus(Steps steps, List<Step> entries) {
    Steps all = steps;
    for (Step step : entries) {
      all = all.plus(step);
    }
    return all;
  }

  /** Returns, for each name, the last of these signals that the history has. */
  static List<String> lastOf(Steps steps, List<String> taken) {
    Set<String> named = new LinkedHashSet<>(taken);
    Map<String, String> last = new LinkedHashMap<>();
    steps.finished().stream()
        .map(Step::name)
        .filter(named::contains)
        .forEach(it -> last.put(EntryNames.signalOf(it), it));
    return List.copyOf(last.values());
  }

  /** Returns the history of an ended task with the numbers of the signals that it has not taken. */
  static Steps withUntaken(Steps steps, long now) {
    Map<String, Integer> counts = new LinkedHashMap<>();
    for (Step step : steps.finished()) {
      if (step.isSignal() && !steps.has(EntryKind.TAKEN.entry(step.name()))) {
        String name = EntryNames.signalOf(step.name());
        boolean isNamed = counts.containsKey(name) || counts.size() < MAX_UNTAKEN_NAMES;
        counts.merge(isNamed ? name : "", 1, Integer::sum);
      }
    }
    List<Step> marks = new ArrayList<>();
    counts.forEach(
        (name, count) ->
            marks.add(new Step(EntryKind.UNTAKEN.entry(name), now, Bytes.utf8("" + count))));
    return plus(steps, marks);
  }
}
