package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.queues.Mail;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.RoundRobinJobs;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.values.Account;
import dev.mesh.protocols.tasks.values.Attachments;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The tasks that must be told when a task of this ledger ends: the other side of {@link
 * Dependencies}. An end is news until all watchers have it. An entry tells one lot of them, and
 * later entries go on.
 */
public final class Watchers {

  /** The most watchers of one end in a turn. */
  private static final int TURN = 64;

  /**
   * An end that not all watchers have been told of.
   *
   * @param lastTold the id of the last watcher that has been told
   */
  record News(Status end, String lastTold) {
    Bytes toBytes() {
      return new BinaryWriter(64).constant(end).text(lastTold).done();
    }

    static News fromBytes(Bytes bytes) {
      BinaryReader in = new BinaryReader(bytes);
      return new News(in.constant(Status.values()), in.text());
    }
  }

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final BufferedRows rows;
  private final TaskStore tasks;
  private final EndedTasks endedTasks;
  private final Attachments attachments;
  private final Mail mail;
  final RoundRobinJobs news;

  /** Whether the latest entry could tell nobody, because other ledgers have yet to confirm news. */
  private boolean isStalled;

  Watchers(
      WorkflowRules rules,
      CurrentEntry entry,
      LedgerBounds bounds,
      BufferedRows rows,
      TaskStore tasks,
      EndedTasks endedTasks,
      Attachments attachments,
      Mail mail) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.rows = rows;
    this.tasks = tasks;
    this.endedTasks = endedTasks;
    this.attachments = attachments;
    this.mail = mail;
    this.news = new RoundRobinJobs(rows, Table.NEWS);
  }

  public static Key of(String task) {
    return Table.WATCHERS.key().plus(task);
  }

  private static Key resultKey(String task) {
    return Table.NEWS_RESULTS.key().endingIn(task);
  }

  /** Returns the ids of the first tasks that watch a task, in any ledger. */
  public List<String> first(TaskRow task, int limit) {
    if (!task.isWatched()) {
      return List.of();
    }
    Key all = of(task.id());
    return rows.first(all, limit).stream()
        .map(it -> WatcherNames.idOf(it.key().endingAfter(all, 0)))
        .toList();
  }

  /** Returns whether a task will hear of the next end of another one. */
  boolean isWatching(String watcher, String task) {
    Key all = of(task);
    // The name of a watcher with a key has a number behind that key.
    return rows.get(all.endingIn(watcher)).isPresent()
        || (Serial.keyOf(watcher).isPresent()
            && next(task, "", TURN).stream().map(WatcherNames::idOf).anyMatch(watcher::equals));
  }

  // ---- letters

  public void receive(Letter.Watch letter) {
    entry.workOn(letter.task());
    Optional<TaskRow> task = tasks.findBrief(letter.task());
    if (task.isPresent()) {
      add(letter);
      if (!task.get().isWatched()) {
        TaskRow whole = tasks.find(letter.task()).orElseThrow();
        entry.charge(whole.bytes());
        tasks.replace(whole, whole.watched());
      }
    }
    if (task.filter(it -> it.record().isOpen()).isPresent()) {
      return;
    }
    rules.followers.watchedLate(letter.task(), WatcherNames.idOf(letter.dependent()));
    boolean hasCompleted = task.isEmpty() && endedTasks.hasCompleted(letter.task());
    if (entry.has(Behaviour.WORK_IN_LOTS)) {
      answer(letter, hasCompleted || (task.isEmpty() && isTellingCompletion(letter.task())));
    } else {
      rules.release03.answer(letter, hasCompleted);
    }
  }

  private void add(Letter.Watch letter) {
    Key key = of(letter.task()).endingIn(letter.dependent());
    if (rows.get(key).isEmpty()) {
      rows.add(key, Bytes.EMPTY);
    }
  }

  private boolean isTellingCompletion(String id) {
    return newsOf(id).filter(it -> it.end() == Status.COMPLETED).isPresent();
  }

  /** Tells a task that watches another one only after its end. */
  private void answer(Letter.Watch letter, boolean completed) {
    String id = letter.task();
    Optional<Bytes> result = completed ? resultOf(id) : Optional.empty();
    Letter.Ended ended = new Letter.Ended(id, letter.dependent(), completed, result);
    if (completed) {
      // The task may still watch an earlier task with this id, which has failed and was dropped.
      told(id, letter.dependent(), Status.COMPLETED);
    }
    boolean waitsItsTurn = WatcherNames.isNumbered(letter.dependent()) && isTelling(id);
    if (result.isEmpty() && !waitsItsTurn) {
      mail.send(entry.ledger().homeOf(letter.dependent()), ended);
    } else if (waitsItsTurn || !tellNow(ended)) {
      add(letter);
      Optional<News> told = newsOf(id);
      if (told.isEmpty()) {
        begin(id, Status.COMPLETED, result);
      } else if (letter.dependent().compareTo(told.get().lastTold()) <= 0) {
        news.put(id, new News(waitsItsTurn ? told.get().end() : Status.COMPLETED, "").toBytes());
      }
    }
  }

  public void receive(Letter.Unwatch letter) {
    rows.delete(of(letter.task()).endingIn(letter.dependent()));
  }

  /** Returns the result of a completed task, unless it is no longer kept. */
  Optional<Bytes> resultOf(String id) {
    Optional<Bytes> result =
        (isTelling(id) ? rows.get(resultKey(id)) : Optional.<Bytes>empty())
            .or(() -> endedTasks.find(id).flatMap(TaskRecord::end).flatMap(Watchers::resultOf));
    // A page has up to its weight, and one more task.
    entry.charge(bounds.pageWeight() / 8 + result.map(Bytes::length).orElse(0));
    return result;
  }

  private static Optional<Bytes> resultOf(End end) {
    return Optional.of(end.output()).filter(any -> end.status() == Status.COMPLETED);
  }

  // ---- news

  /** Begins to tell the watchers of a task that it has ended. */
  public void ended(TaskRow task, End end) {
    if (task.isWatched() && entry.has(Behaviour.WORK_IN_LOTS)) {
      begin(task.id(), end.status(), resultOf(end));
    } else if (task.isWatched()) {
      rules.release03.tellFirst(task.id(), end.status(), resultOf(end));
    }
  }

  /** The news keeps its own result, because the page with the task may be dropped meanwhile. */
  private void begin(String id, Status end, Optional<Bytes> result) {
    news.put(id, new News(end, "").toBytes());
    result.ifPresent(it -> rows.add(resultKey(id), it));
    use(result, 1);
  }

  private void use(Optional<Bytes> result, int sign) {
    result
        .flatMap(LargeValue::referredBy)
        .ifPresent(it -> attachments.values().use(it, Account.NEWS, sign));
  }

  /** Stops telling of an end, because the id stands for an open task again. */
  public void opened(String id) {
    Optional<News> old = newsOf(id);
    if (old.filter(it -> it.end() == Status.FAILED).isPresent()) {
      news.remove(id); // the failure is outdated
    } else {
      old.ifPresent(it -> rules.release03.tellAll(id, it)); // only level 1 gives such an id away
    }
  }

  Optional<News> newsOf(String id) {
    return news.get(id).map(News::fromBytes);
  }

  public boolean isTelling(String id) {
    return news.get(id).isPresent();
  }

  List<String> next(String id, String lastTold, int limit) {
    Key all = of(id);
    return rows.first(all.endingIn(lastTold).next(), all.end(), limit).stream()
        .map(it -> it.key().endingAfter(all, 0))
        .toList();
  }

  /** A watcher of a failed task stays, because that task may be retried. */
  void told(String id, String watcher, Status end) {
    if (end != Status.FAILED) {
      rows.delete(of(id).endingIn(watcher));
    }
  }

  // ---- work for later entries

  public boolean hasWorkLeft() {
    return !news.isEmpty() && !isStalled;
  }

  /** Returns whether news waits until another ledger has confirmed earlier news. */
  public boolean isStalled() {
    return !news.isEmpty() && isStalled;
  }

  /** Tells watchers until the lot is used up, or until no news can go on. */
  public void goOn() {
    isStalled = true;
    Set<String> stuck = new LinkedHashSet<>();
    while (!news.isEmpty() && entry.hasRoomInLot()) {
      String id = news.takeTurn();
      if (stuck.contains(id)) {
        return;
      } else if (takeTurn(id, newsOf(id).orElseThrow())) {
        isStalled = false;
        stuck.clear();
      } else {
        stuck.add(id);
      }
    }
  }

  /** Tells the next watchers of one end, and returns whether anything has changed. */
  private boolean takeTurn(String id, News end) {
    entry.workOn(id);
    entry.charge(LedgerBounds.TOUCH_BYTES);
    int turn = Math.min(TURN, bounds.lot());
    List<String> next = next(id, end.lastTold(), turn + 1);
    Optional<Bytes> result = end.end() == Status.COMPLETED ? resultOf(id) : Optional.empty();
    int count = 0;
    while (count < Math.min(turn, next.size())
        && (count == 0 || entry.hasRoomInLot())
        && tellNow(new Letter.Ended(id, next.get(count), end.end() == Status.COMPLETED, result))) {
      told(id, next.get(count++), end.end());
    }
    if (count == next.size()) {
      news.remove(id);
      Optional<Bytes> own = rows.get(resultKey(id));
      own.ifPresent(any -> rows.delete(resultKey(id)));
      use(own, -1);
    } else if (count > 0) {
      news.put(id, new News(end.end(), next.get(count - 1)).toBytes());
    }
    return count > 0 || next.isEmpty();
  }

  /** Tells a watcher without queueing a copy of the result here. Returns false if it must wait. */
  private boolean tellNow(Letter.Ended letter) {
    int ledger = entry.ledger().homeOf(letter.dependent());
    if (ledger == entry.ledger().number()) {
      entry.charge(LedgerBounds.TOUCH_BYTES);
      rules.dependencies.receive(letter);
      return true;
    }
    boolean isSent = mail.sendNews(ledger, letter, bounds.lotBytes());
    entry.charge(isSent ? LedgerBounds.TOUCH_BYTES + letter.bytes() : 0);
    return isSent;
  }

  public void store() {
    news.store();
  }
}
