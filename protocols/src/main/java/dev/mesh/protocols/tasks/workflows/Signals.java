package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Author;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.history.Requests.Role;
import dev.mesh.protocols.tasks.history.StartingSignals;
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
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** The rules for the signals of a task. The signals of one name are a queue in its history. */
public final class Signals {

  /** An ended task counts its untaken signals for so many names, and the others together. */
  private static final int MAX_UNTAKEN_NAMES = 20;

  /** So many ids of earlier signals stay in a history of the usual size when it starts afresh. */
  private static final int IDS_IN_HISTORY = 1_000;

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
    return open(change.id())
        .map(task -> add(task, change.signal(), Optional.empty(), Optional.empty()))
        .orElse(Verdict.STALE);
  }

  private Optional<TaskRow> open(String id) {
    return tasks.find(id).filter(it -> it.record().isOpen()).map(rules.children::settled);
  }

  /** Stores a signal behind the others of its name, unless the task has one with the same id. */
  public Verdict queue(Change.QueueSignal change) {
    return open(change.id())
        .map(task -> queue(task, change.signal(), change.signalId(), Optional.empty()))
        .orElse(Verdict.STALE);
  }

  private Verdict queue(
      TaskRow task, HistoryEntry signal, String id, Optional<TaskContent> nextTask) {
    String name = EntryNames.signalOf(signal.name());
    String next = EntryNames.signal(name, count(task.record().history(), name) + 1);
    return add(
        task, new HistoryEntry(next, signal.at(), signal.result()), Optional.of(id), nextTask);
  }

  /**
   * Queues a signal for the open task with an id, or for a new one, see {@link NextTasks}.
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
        known
            .flatMap(it -> verdictOnRepeat(it, signal, signalId))
            .or(
                () ->
                    known
                        .flatMap(this::cleanupOf)
                        .flatMap(it -> verdictOnRepeat(it, signal, signalId)));
    String sent = EntryNames.sent(EntryNames.signalOf(signal.name()), change.signalId());
    boolean isSame =
        repeated.equals(Optional.of(Verdict.EXISTS)) && entry.has(Behaviour.NEXT_TASKS);
    if (isSame
        && known.get().isOpen()
        && known.get().content().readKind().equals(content.readKind())) {
      letStart(open(id).orElseThrow(), sent, content);
    }
    if (repeated.isPresent() && !(isSame && hasEndedWithout(known.get(), sent))) {
      return repeated.get();
    } else if (rules.kept.obstacleToStart(id, content.readKind()).isPresent()) {
      return Verdict.STALE;
    } else if (known.filter(TaskRecord::isOpen).isPresent()) {
      Optional<TaskContent> nextTask =
          Optional.of(content).filter(any -> entry.has(Behaviour.NEXT_TASKS));
      Verdict queued = queue(open(id).orElseThrow(), signal, change.signalId(), nextTask);
      return queued == Verdict.DONE ? Verdict.EXISTS : queued;
    }
    rules.nextTasks.start(id, known, content, entriesOf(signal, signalId, Role.PLAIN));
    return Verdict.DONE;
  }

  /** The first call with this id may have been a plain signal. */
  private void letStart(TaskRow task, String sent, TaskContent next) {
    History history = task.record().history();
    History marked = StartingSignals.withStarting(history, sent, next, entry.wall());
    if (!marked.find(sent).equals(history.find(sent))) {
      tasks.replace(task, task.with(marked));
    }
  }

  /** Returns whether a task has ended without using a signal, so that its repetition counts. */
  private boolean hasEndedWithout(TaskRecord task, String sent) {
    TaskRecord last = cleanupOf(task).orElse(task);
    return !task.isOpen()
        && !task.hasFailed()
        && !rules.compat.contains(task.content().readKind())
        && !rules.nextTasks.isDue(task.id())
        && StartingSignals.unusedIds(last.history()).contains(sent);
  }

  /** Returns the clean-up that has got the signals of a stopped task, and the later ones. */
  Optional<TaskRecord> cleanupOf(TaskRecord task) {
    return entry.has(Behaviour.OLD_SIGNAL_IDS) && task.end().filter(Cleanups::isStop).isPresent()
        ? rules.cleanups.find(task.id())
        : Optional.empty();
  }

  /** Counts the signals of a name by a binary search, because their numbers have no gaps. */
  private static int count(History history, String name) {
    int count = 0;
    for (int step = Integer.highestOneBit(History.MAX); step > 0; step /= 2) {
      count += history.has(EntryNames.signal(name, count + step)) ? step : 0;
    }
    return count;
  }

  /**
   * @param nextTask the task that the signal starts if this one completes without taking it
   */
  private Verdict add(
      TaskRow task, HistoryEntry signal, Optional<String> id, Optional<TaskContent> nextTask) {
    History history = task.record().history();
    Optional<Verdict> repeated = verdictOnRepeat(task.record(), signal, id);
    if (repeated.isPresent()) {
      return repeated.get();
    }
    Role role = nextTask.isPresent() ? Role.STARTS : Role.PLAIN;
    List<HistoryEntry> entries = entriesOf(signal, id, role);
    int bytes = entries.stream().mapToInt(HistoryEntry::bytes).sum();
    Overflow overflow = attachments.overflow();
    if (!attachments.fits(history, signal)
        || !overflow.hasRoom(history, Author.SENDER, entries.size(), bytes, entries)) {
      return Verdict.TOO_MANY;
    }
    List<HistoryEntry> placed =
        entriesOf(overflow.placed(history, signal, bytes - signal.bytes()), id, role);
    UnaryOperator<History> noted =
        before ->
            nextTask
                .map(it -> StartingSignals.withNextTask(before, it, entry.wall()))
                .orElse(before);
    tasks.replace(task, task.informed(before -> plus(noted.apply(before), placed), entry.stamp()));
    return Verdict.DONE;
  }

  private static List<HistoryEntry> entriesOf(HistoryEntry signal, Optional<String> id, Role role) {
    return id.map(it -> List.of(Requests.sent(signal, it, role), signal)).orElse(List.of(signal));
  }

  // ---- repeated signals

  /** Returns the verdict on a signal that a task knows already, with this value or another. */
  Optional<Verdict> verdictOnRepeat(TaskRecord task, HistoryEntry signal, Optional<String> id) {
    Optional<Predicate<HistoryEntry>> isSame =
        id.isPresent()
            ? checksumOf(task, EntryNames.sent(EntryNames.signalOf(signal.name()), id.get()))
                .map(known -> it -> Requests.checksumOf(it) == known)
            : task.history()
                .find(signal.name())
                .map(known -> it -> it.result().equals(known.result()));
    return isSame.map(
        it ->
            attachments.overflow().formsOf(signal).anyMatch(it)
                ? Verdict.EXISTS
                : Verdict.CONFLICT);
  }

  /** A clean-up also knows the old ids of its stopped task. */
  private Optional<Integer> checksumOf(TaskRecord task, String sent) {
    History history = task.history();
    return history
        .find(sent)
        .map(Requests::checksumIn)
        .or(() -> attachments.signalIds().find(Workflows.handlerId(task.id(), history), sent));
  }

  /** Returns how many ids of earlier signals stay in a history that starts afresh. */
  int idsInHistory() {
    return entry.has(Behaviour.OLD_SIGNAL_IDS)
        ? bounds.historyEntries() / (History.MAX / IDS_IN_HISTORY)
        : IDS_IN_HISTORY;
  }

  /** Remembers the ids that an open task loses with its next history. */
  void keepLostIds(TaskRow task, History before, History after) {
    if (entry.has(Behaviour.OLD_SIGNAL_IDS)) {
      attachments.signalIds().keepLost(task.id(), task.kind(), before, after);
    }
  }

  // ---- histories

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
