package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Author;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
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
  private final LedgerBounds bounds;
  private final TaskStore tasks;
  private final Attachments attachments;

  Signals(
      WorkflowRules rules,
      CurrentEntry entry,
      LedgerBounds bounds,
      TaskStore tasks,
      Attachments attachments) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.tasks = tasks;
    this.attachments = attachments;
  }

  /** Stores the first signal of a name. */
  public Verdict first(Change.Signal change) {
    HistoryEntry signal = change.signal();
    return open(change.id()).map(task -> add(task, signal, List.of(signal))).orElse(Verdict.STALE);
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
    History history = task.record().history();
    String name = EntryNames.signalOf(signal.name());
    HistoryEntry sent = Requests.sent(signal, id);
    String next = EntryNames.signal(name, count(history, name) + 1);
    return add(task, sent, List.of(sent, new HistoryEntry(next, signal.at(), signal.result())));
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
    HistoryEntry sent = Requests.sent(signal, change.signalId());
    Optional<HistoryEntry> earlier = known.flatMap(it -> it.history().find(sent.name()));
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
        .ifPresent(last -> attachments.chunksOf(id).ifPresent(it -> it.continued(last.token())));
    List<HistoryEntry> ids =
        known.map(it -> QueuedSignals.latestIds(it.history())).orElse(List.of());
    tasks.accept(tasks.newTask(id, content).with(plus(History.of(ids), List.of(sent, signal))));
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

  private Verdict add(TaskRow task, HistoryEntry identity, List<HistoryEntry> entries) {
    History history = task.record().history();
    int bytes = entries.stream().mapToInt(HistoryEntry::bytes).sum();
    boolean hasRoom =
        history.hasRoom(Author.SENDER, entries.size(), bytes, bounds)
            && attachments.fits(history, entries.get(entries.size() - 1));
    return add(task, identity, entries, hasRoom);
  }

  /** Adds entries, unless the history has the one that identifies the signal. */
  Verdict add(TaskRow task, HistoryEntry identity, List<HistoryEntry> entries, boolean hasRoom) {
    Optional<HistoryEntry> known = task.record().history().find(identity.name());
    if (known.isPresent()) {
      return known.get().result().equals(identity.result()) ? Verdict.EXISTS : Verdict.CONFLICT;
    } else if (!hasRoom) {
      return Verdict.TOO_MANY;
    }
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
