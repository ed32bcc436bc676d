package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Author;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.QueuedSignals;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.values.Attachments;
import dev.mesh.protocols.tasks.values.Overflow;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The rules for the signals of a task. The signals of one name are a queue in its history. */
public final class Signals {

  /** An ended task counts its untaken signals for so many names, and the others together. */
  private static final int MAX_UNTAKEN_NAMES = 20;

  private final WorkflowRules rules;
  private final CurrentEntry entry;

  private final TaskStore tasks;
  private final Attachments attachments;

  Signals(WorkflowRules rules, CurrentEntry entry, TaskStore tasks, Attachments attachments) {

    this.rules = rules;
    this.entry = entry;

    this.tasks = tasks;
    this.attachments = attachments;
  }

  /** Stores the first signal of a name. */
  public Verdict first(Change.Signal change) {
    return open(change.id())
        .map(task -> add(task, change.signal(), Optional.empty()))
        .orElse(Verdict.STALE);
  }

  private Optional<TaskRow> open(String id) {
    return tasks.find(id).filter(it -> it.record().isOpen()).map(rules.children::settled);
  }

  /** Stores a signal behind the others of its name, unless the task has one with the same id. */
  public Verdict queue(Change.QueueSignal change) {
    return open(change.id())
        .map(task -> queue(task, change.signal(), change.signalId()))
        .orElse(Verdict.STALE);
  }

  private Verdict queue(TaskRow task, HistoryEntry signal, String id) {
    String name = EntryNames.signalOf(signal.name());
    String next = EntryNames.signal(name, count(task.record().history(), name) + 1);
    return add(task, new HistoryEntry(next, signal.at(), signal.result()), Optional.of(id));
  }

  /**
   * Queues a signal for the open task with an id, or for a new one. An ended task hands its streams
   * and the ids of its signals on to the new one, so that a repeated call has no second effect, and
   * a reader misses nothing.
   *
   * @return {@code DONE} only if the task is new; {@code STALE} if the id cannot be used now
   */
  public Verdict queueOrStart(Change.SignalOrStart change) {
    String id = change.id();
    TaskContent content = change.content();
    HistoryEntry signal = change.signal();
    Optional<TaskRecord> known = rules.kept.findWhole(id);
    Optional<String> signalId = Optional.of(change.signalId());
    Optional<Verdict> repeated =
        known.flatMap(it -> verdictOnRepeat(it.history(), signal, signalId));
    if (repeated.isPresent()) {
      return repeated.get();
    } else if (rules.kept.obstacleToStart(id, content.readKind()).isPresent()) {
      return Verdict.STALE;
    } else if (known.filter(TaskRecord::isOpen).isPresent()) {
      Verdict queued = queue(open(id).orElseThrow(), signal, change.signalId());
      return queued == Verdict.DONE ? Verdict.EXISTS : queued;
    }
    rules.kept.delete(id, /* keepsStreams= */ true);
    known
        .flatMap(TaskRecord::award)
        .ifPresent(last -> attachments.chunksOf(id).ifPresent(it -> it.continued(last.token())));
    List<HistoryEntry> ids =
        known.map(it -> QueuedSignals.latestIds(it.history())).orElse(List.of());
    tasks.accept(
        tasks.newTask(id, content).with(plus(History.of(ids), entriesOf(signal, signalId))));
    attachments.moveStreams(tasks.find(id).orElseThrow());
    return Verdict.DONE;
  }

  /** Counts the signals of a name by a binary search, because their numbers have no gaps. */
  private static int count(History history, String name) {
    int count = 0;
    for (int step = Integer.highestOneBit(History.MAX); step > 0; step /= 2) {
      count += history.has(EntryNames.signal(name, count + step)) ? step : 0;
    }
    return count;
  }

  private Verdict add(TaskRow task, HistoryEntry signal, Optional<String> id) {
    History history = task.record().history();
    Optional<Verdict> repeated = verdictOnRepeat(history, signal, id);
    if (repeated.isPresent()) {
      return repeated.get();
    }
    List<HistoryEntry> entries = entriesOf(signal, id);
    int bytes = entries.stream().mapToInt(HistoryEntry::bytes).sum();
    Overflow overflow = attachments.overflow();
    return attachments.fits(history, signal)
            && overflow.hasRoom(history, Author.SENDER, entries.size(), bytes, entries)
        ? append(task, entriesOf(overflow.placed(history, signal, bytes - signal.bytes()), id))
        : Verdict.TOO_MANY;
  }

  /** Returns the entries of a signal. The first one identifies the signal. */
  private static List<HistoryEntry> entriesOf(HistoryEntry signal, Optional<String> id) {
    return id.map(it -> List.of(Requests.sent(signal, it), signal)).orElse(List.of(signal));
  }

  /** Returns the verdict on a signal that a history knows already, with this value or another. */
  Optional<Verdict> verdictOnRepeat(History history, HistoryEntry signal, Optional<String> id) {
    return history
        .find(entriesOf(signal, id).get(0).name())
        .map(
            known ->
                attachments
                        .overflow()
                        .formsOf(signal)
                        .anyMatch(it -> entriesOf(it, id).get(0).result().equals(known.result()))
                    ? Verdict.EXISTS
                    : Verdict.CONFLICT);
  }

  Verdict append(TaskRow task, List<HistoryEntry> entries) {
    tasks.replace(task, task.informed(before -> plus(before, entries), entry.stamp()));
    return Verdict.DONE;
  }

  private static History plus(History history, List<HistoryEntry> entries) {
    History all = history;
    for (HistoryEntry step : entries) {
      all = all.plus(step);
    }
    return all;
  }

  /** Returns, for each name, the last of these signals that the history has. */
  static List<String> lastOf(History history, List<String> taken) {
    Set<String> named = new LinkedHashSet<>(taken);
    Map<String, String> last = new LinkedHashMap<>();
    history.entries().stream()
        .map(HistoryEntry::name)
        .filter(named::contains)
        .forEach(it -> last.put(EntryNames.signalOf(it), it));
    return List.copyOf(last.values());
  }

  /** Returns the history of an ended task with the numbers of the signals that it has not taken. */
  public static History withUntaken(History history, long now) {
    Map<String, Integer> counts = new LinkedHashMap<>();
    for (HistoryEntry step : history.entries()) {
      if (step.isSignal() && !history.has(EntryKind.TAKEN.entry(step.name()))) {
        String name = EntryNames.signalOf(step.name());
        boolean isNamed = counts.containsKey(name) || counts.size() < MAX_UNTAKEN_NAMES;
        counts.merge(isNamed ? name : "", 1, Integer::sum);
      }
    }
    List<HistoryEntry> marks = new ArrayList<>();
    counts.forEach(
        (name, count) ->
            marks.add(
                new HistoryEntry(EntryKind.UNTAKEN.entry(name), now, Bytes.utf8("" + count))));
    return plus(history, marks);
  }
}
