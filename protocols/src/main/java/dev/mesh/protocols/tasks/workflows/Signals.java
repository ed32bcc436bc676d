package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.history.Arrivals;
import dev.mesh.protocols.tasks.history.EarlySignals;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Author;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.QueuedSignals;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.history.Requests.Role;
import dev.mesh.protocols.tasks.history.Reserve;
import dev.mesh.protocols.tasks.history.SignalBacklog;
import dev.mesh.protocols.tasks.history.StartingSignals;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.Unread;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.values.Attachments;
import dev.mesh.protocols.tasks.values.SignalIds;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** The rules for the signals of a task. The signals of one name are a queue in its history. */
public final class Signals {

  /** So many ids of earlier signals stay in a history of the usual size when it starts afresh. */
  private static final int IDS_IN_HISTORY = 1_000;

  /** The same from level 4 on, so that each signal of a backlog costs little. */
  private static final int FEW_IDS_IN_HISTORY = 32;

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
    return released(
        new Change.Post(
            change.id(), change.signal(), Optional.empty(), Headers.NONE, Optional.empty()));
  }

  /** Stores a signal behind the others of its name, unless the task has one with the same id. */
  public Verdict queue(Change.QueueSignal change) {
    return released(
        new Change.Post(
            change.id(),
            change.signal(),
            Optional.of(change.signalId()),
            Headers.NONE,
            Optional.empty()));
  }

  public Verdict queueOrStart(Change.SignalOrStart change) {
    return released(
        new Change.Post(
            change.id(),
            change.signal(),
            Optional.of(change.signalId()),
            Headers.NONE,
            Optional.of(change.content())));
  }

  /** Applies a change of the levels below 4, which have no verdict for a repeat. */
  private Verdict released(Change.Post post) {
    Verdict verdict =
        post.start().isPresent()
            ? sendOrStart(post)
            : open(post.id()).map(it -> send(it, post)).orElse(Verdict.STALE);
    return verdict == Verdict.REPEATED ? Verdict.EXISTS : verdict;
  }

  /** Stores a signal with its headers. */
  public Verdict post(Change.Post post) {
    return post.start().isPresent()
        ? sendOrStart(withHeadersOfTask(post))
        : open(post.id()).map(it -> send(it, post)).orElseGet(() -> afterEnd(post));
  }

  /**
   * A task that is not exact needs its room for signals, so it gets these only while it has plenty.
   */
  private Change.Post withHeadersOfTask(Change.Post post) {
    Headers headers = post.start().orElseThrow().readHeaders();
    boolean takesThem =
        post.headers().isEmpty()
            && !headers.isEmpty()
            && tasks
                .find(post.id())
                .map(TaskRow::record)
                .map(it ->
                    isExact(it)
                        || it.history()
                            .hasRoom(
                                Author.SENDER,
                                0,
                                bounds.historyBytes() / 4 * 3
                                    + SignalBacklog.of(it.history()).bytes(),
                                bounds))
                .orElse(true);
    return takesThem
        ? new Change.Post(post.id(), post.signal(), post.signalId(), headers, post.start())
        : post;
  }

  private boolean isExact(TaskRecord task) {
    return rules.exactKinds.covers(task.content().readKind(), task.history());
  }

  private Optional<TaskRow> open(String id) {
    return tasks.find(id).filter(it -> it.record().isOpen()).map(rules.children::settled);
  }

  private Verdict send(TaskRow task, Change.Post post) {
    Optional<Verdict> known = verdictOnRepeat(task.record(), post);
    if (known.equals(Optional.of(Verdict.REPEATED)) && entry.has(Behaviour.HEARD_SIGNALS)) {
      post.signalId()
          .filter(EntryNames::isDelivery)
          .filter(any -> attachments.fits(task.record().history(), post.signal()))
          .map(it -> Requests.sent(post.signal(), it, Role.PLAIN, post.headers()))
          .flatMap(it -> EarlySignals.hide(task.record().history(), it, post.signal(), bounds))
          .ifPresent(it -> tasks.replace(task, task.with(it)));
    }
    return known.orElseGet(() -> add(task, post));
  }

  /**
   * Queues the {@link EarlySignals} of a task that these commands make exact. A run that has begun
   * with signals has started no step yet, so it ends, and the next run finds all signals in their
   * order.
   */
  public void queueEarly(TaskRow task, List<StepCommand> commands) {
    TaskRecord run = task.record();
    History history = run.history();
    if (!EarlySignals.areDue(history, commands)) {
      return;
    }
    long awardedAt = run.award().orElseThrow().at();
    entry.charge(history.bytes());
    tasks.replace(
        task,
        history.entries().stream().anyMatch(it -> it.isSignal() && it.at() <= awardedAt)
            ? task.with(run.waiting(TaskRecord.Award.State.SUSPENDED, run.tries()))
                .with(EarlySignals.queuedInPlace(history))
            : task.with(EarlySignals.queuedAtEnd(history)));
    rules.exactKinds.add(task.kind());
  }

  /** Stores a parent's signal for the run that a stuck child gets after its repair. */
  Verdict postToStuck(TaskRow stuck, Change.Post post) {
    History history = Unread.removedFrom(stuck.record().history()).withDueTimers(entry.stamp());
    Optional<Verdict> refusal =
        verdictOnRepeat(stuck.record(), post)
            .or(() -> Optional.of(Verdict.TOO_MANY).filter(any -> !hasRoom(history, post)));
    if (refusal.isEmpty()) {
      tasks.replaceKept(
          stuck, stuck.with(withUnread(stuck.kind(), withSignal(stuck, history, post))));
    }
    return refusal.orElse(Verdict.DONE);
  }

  /** An ended task does not compare the values. */
  private Verdict afterEnd(Change.Post post) {
    return rules
        .kept
        .findWhole(post.id())
        .flatMap(it -> verdictOnRepeat(it, post))
        .map(it -> it == Verdict.CONFLICT ? Verdict.REPEATED : it)
        .orElse(Verdict.STALE);
  }

  /**
   * Queues a signal for the open task with an id, or for a new one, see {@link NextTasks}.
   *
   * @return {@code DONE} only if the task is new; {@code STALE} if the id cannot be used now
   */
  private Verdict sendOrStart(Change.Post post) {
    String id = post.id();
    TaskContent content = post.start().orElseThrow();
    Optional<TaskRecord> known = rules.kept.findWhole(id);
    Optional<Verdict> repeated =
        known
            .flatMap(it -> verdictOnRepeat(it, post))
            .or(() -> known.flatMap(this::cleanupOf).flatMap(it -> verdictOnRepeat(it, post)));
    String sent =
        EntryNames.sent(EntryNames.signalOf(post.signal().name()), post.signalId().orElseThrow());
    boolean isSame =
        repeated.filter(it -> it != Verdict.CONFLICT).isPresent()
            && entry.has(Behaviour.NEXT_TASKS);
    if (isSame
        && known.get().isOpen()
        && known.get().content().readKind().equals(content.readKind())) {
      letStart(open(id).orElseThrow(), sent, content);
    }
    if (repeated.isPresent() && !(isSame && hasEndedWithout(known.get(), sent))) {
      return repeated.get();
    } else if (known.isEmpty() && rules.reusedIds.wasDeletedEarly(id, sent)) {
      return Verdict.REPEATED;
    } else if (rules.kept.obstacleToStart(id, content.readKind()).isPresent()) {
      return Verdict.STALE;
    } else if (known.filter(TaskRecord::isOpen).isPresent()) {
      Verdict queued = add(open(id).orElseThrow(), post);
      return queued == Verdict.DONE ? Verdict.EXISTS : queued;
    }
    rules.nextTasks.start(id, known, content, entriesOf(post.signal(), post, Role.PLAIN));
    return Verdict.DONE;
  }

  /** The first call with this id may have been a plain signal. */
  private void letStart(TaskRow open, String sent, TaskContent next) {
    boolean mayBeOutside =
        SignalBacklog.of(open.record().history()).plain() > 0
            && attachments.backlogs().find(open.record(), sent).isPresent();
    if (mayBeOutside && entry.has(Behaviour.SIGNALS_IN_PLACE)) {
      entry.charge(SignalBacklog.of(open.record().history()).bytes());
      attachments
          .backlogs()
          .letStart(open, sent)
          .map(it -> StartingSignals.withNextTask(it, next, entry.wall()))
          .ifPresent(it -> tasks.replace(open, open.with(it)));
      return;
    }
    TaskRow task = mayBeOutside ? rules.windows.withoutBacklog(open) : open;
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
        && !task.isFailedOrStuck()
        && !rules.compat.contains(task.content().readKind())
        && !rules.nextTasks.isDue(task.id())
        && StartingSignals.unusedIds(last.history()).contains(sent);
  }

  /** Returns the hashes of the latest ids in an ended task's history whose signals it has used. */
  public List<Long> latestUsedIds(TaskRecord task, int count) {
    List<String> ids =
        task.history().entries().stream()
            .map(HistoryEntry::name)
            .filter(EntryKind.SENT::matches)
            .toList();
    if (ids.isEmpty()) {
      return List.of();
    }
    Set<String> unused = StartingSignals.unusedIds(cleanupOf(task).orElse(task).history());
    return ids.stream()
        .skip(Math.max(0, ids.size() - count))
        .filter(it -> !unused.contains(it))
        .map(SignalIds::hashOf)
        .toList();
  }

  /** Returns the clean-up that has got the signals of a stopped task, and the later ones. */
  Optional<TaskRecord> cleanupOf(TaskRecord task) {
    return entry.has(Behaviour.OLD_SIGNAL_IDS) && task.end().filter(Cleanups::isStop).isPresent()
        ? rules.cleanups.find(task.id())
        : Optional.empty();
  }

  /** Stores a signal behind the others of its name, if there is room. */
  private Verdict add(TaskRow open, Change.Post post) {
    TaskRow task =
        post.signalId().isPresent() || entry.has(Behaviour.SIGNALS_IN_PLACE)
            ? open
            : rules.windows.withoutBacklog(open);
    if (!hasRoom(task.record().history(), post)) {
      return Verdict.TOO_MANY;
    }
    tasks.replace(task, task.informed(it -> withSignal(task, it, post), entry.stamp()));
    return Verdict.DONE;
  }

  private Role roleOf(Change.Post post) {
    return post.start().isPresent() && entry.has(Behaviour.NEXT_TASKS) ? Role.STARTS : Role.PLAIN;
  }

  public boolean hasRoom(History history, Change.Post post) {
    if (!history.isExact() || !entry.ledgerHas(Behaviour.HISTORY_RESERVE)) {
      return fits(history, post, Reserve.NONE);
    }
    String name = EntryNames.signalOf(post.signal().name());
    return !Reserve.turnsAway(history, name, bounds)
        && (fits(history, post, Reserve.NONE)
            || fits(history, post, Reserve.ofSender(history, name, bounds)));
  }

  private boolean fits(History history, Change.Post post, Reserve reserve) {
    HistoryEntry signal = QueuedSignals.asNext(history, post.signal());
    List<HistoryEntry> entries = entriesOf(signal, post, roleOf(post));
    int bytes = entries.stream().mapToInt(HistoryEntry::bytes).sum();
    SignalBacklog backlog = SignalBacklog.of(history);
    boolean overflows =
        !backlog.isEmpty()
            && signal.canOverflow()
            && !history.hasRoom(Author.SENDER, 0, bytes + backlog.bytes(), bounds);
    return attachments.fits(history, overflows ? signal.asReference() : signal)
        && attachments
            .overflow()
            .hasRoom(
                history,
                Author.SENDER,
                entries.size() + 2 * backlog.size() - reserve.entries(),
                bytes + backlog.bytes() - backlog.spareBytes() - reserve.bytes(),
                entries);
  }

  /** Returns a history with one more signal. Its task must be replaced in the same change. */
  public History withSignal(TaskRow task, History history, Change.Post post) {
    Role role = roleOf(post);
    HistoryEntry signal = QueuedSignals.asNext(history, post.signal());
    SignalBacklog backlog = SignalBacklog.of(history);
    int besides =
        backlog.bytes()
            + entriesOf(signal, post, role).stream().mapToInt(HistoryEntry::bytes).sum()
            - signal.bytes();
    List<HistoryEntry> placed =
        entriesOf(attachments.overflow().placed(history, signal, besides), post, role);
    History noted =
        role == Role.STARTS
            ? StartingSignals.withNextTask(history, post.start().orElseThrow(), entry.wall())
            : history;
    boolean staysOutside = !backlog.isEmpty();
    if (staysOutside && entry.has(Behaviour.SIGNALS_IN_PLACE)) {
      staysOutside = backlog.mayHave(signal.name()); // a run may be waiting for any other name
      noted = Arrivals.marked(noted, staysOutside);
    }
    return staysOutside
        ? attachments
            .backlogs()
            .addLast(task, noted, new SignalBacklog.Pair(placed.get(0), placed.get(1)))
        : plus(noted, placed);
  }

  private static List<HistoryEntry> entriesOf(HistoryEntry signal, Change.Post post, Role role) {
    return post.signalId()
        .map(it -> List.of(Requests.sent(signal, it, role, post.headers()), signal))
        .orElse(List.of(signal));
  }

  // ---- repeated signals

  /** A further try of one delivery is no repeat. Only an exact task queues a second delivery. */
  private Optional<Verdict> verdictOnRepeat(TaskRecord task, Change.Post post) {
    Optional<Verdict> known = verdictOnRepeat(task, post.signal(), post.signalId());
    if (post.signalId().filter(EntryNames::isDelivery).isPresent()) {
      String sent =
          EntryNames.sent(EntryNames.signalOf(post.signal().name()), post.signalId().get());
      if (known.isPresent()
          || post.start().isPresent()
          || (isExact(task) && !EarlySignals.has(task.history(), sent))) {
        return known;
      }
      known = verdictOnRepeat(task, post.signal(), Optional.empty());
    }
    return known.map(it -> it == Verdict.EXISTS ? Verdict.REPEATED : it);
  }

  /** Returns the verdict on a signal that a task knows already, with this value or another. */
  Optional<Verdict> verdictOnRepeat(TaskRecord task, HistoryEntry signal, Optional<String> id) {
    Optional<String> sent = id.map(it -> EntryNames.sent(EntryNames.signalOf(signal.name()), it));
    if (sent.filter(it -> rules.reusedIds.wasDeletedEarly(task.id(), it)).isPresent()) {
      return Optional.of(Verdict.EXISTS); // an earlier task with this id has used the signal
    }
    Optional<Predicate<HistoryEntry>> isSame =
        sent.isPresent()
            ? checksumOf(task, sent.get()).map(known -> it -> Requests.checksumOf(it) == known)
            : task.history()
                .find(signal.name())
                .map(known -> it -> it.result().equals(known.result()));
    return isSame.map(it ->
        attachments.overflow().formsOf(signal).anyMatch(it) ? Verdict.EXISTS : Verdict.CONFLICT);
  }

  /** Returns whether a task knows the id that has the entry {@code sent}. */
  public boolean knows(TaskRecord task, String sent) {
    return checksumOf(task, sent).isPresent();
  }

  /** A clean-up also knows the old ids of its stopped task. */
  private Optional<Integer> checksumOf(TaskRecord task, String sent) {
    History history = task.history();
    return history
        .find(sent)
        .map(Requests::checksumIn)
        .or(() -> attachments.backlogs().find(task, sent))
        .or(() -> attachments.signalIds().find(Workflows.handlerId(task.id(), history), sent));
  }

  /** Returns how many ids of earlier signals stay in a history that starts afresh. */
  int idsInHistory() {
    int ids =
        entry.has(Behaviour.OLD_SIGNAL_IDS)
            ? bounds.historyEntries() / (History.MAX / IDS_IN_HISTORY)
            : IDS_IN_HISTORY;
    return entry.has(Behaviour.SIGNAL_BACKLOGS) ? Math.min(ids, FEW_IDS_IN_HISTORY) : ids;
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

  /** Returns the history of an ended task with the counts and the list of its unread signals. */
  public History withUnread(String kind, History history) {
    History counted = plus(history, Unread.countsOf(history, entry.wall()));
    Unread unread = entry.has(Behaviour.MAILBOX) ? Unread.of(history) : Unread.NONE;
    return (rules.exactKinds.covers(kind, history) ? unread.asExact() : unread)
        .toEntry(entry.wall())
        .map(counted::plus)
        .orElse(counted);
  }
}
