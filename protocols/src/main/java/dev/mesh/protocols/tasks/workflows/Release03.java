package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.queues.Mail;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How release 0.3 (level 1) tells watchers and hands children over, before {@link
 * Behaviour#WORK_IN_LOTS}. Its histories also name the children of earlier runs, and one entry
 * hands them all over.
 */
public final class Release03 {
  /** So many watchers are told in the change that ends a task. */
  private static final int FIRST_LOT = 16;

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final TaskStore tasks;
  private final Mail mail;

  Release03(
      WorkflowRules rules, CurrentEntry entry, LedgerBounds bounds, TaskStore tasks, Mail mail) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.tasks = tasks;
    this.mail = mail;
  }

  // ---- watchers

  /** Tells the first watchers of a task that it has ended. */
  void tellFirst(String id, Status end, Optional<Bytes> result) {
    tell(id, new Watchers.News(end, ""), result, Math.min(FIRST_LOT, bounds.lot()));
  }

  /** Tells all other watchers of a task, because a new task has got its id. */
  void tellAll(String id, Watchers.News end) {
    tell(id, end, Optional.empty(), Integer.MAX_VALUE);
  }

  /** Tells a part of the watchers that earlier entries have left. */
  public void goOn() {
    Watchers watchers = rules.watchers;
    for (int left = bounds.lot(); left > 0 && !watchers.news.isEmpty(); ) {
      String id = watchers.news.first();
      entry.workOn(id);
      Optional<Bytes> result = watchers.resultOf(id);
      int weight = 1 + result.map(Bytes::length).orElse(0) / LedgerBounds.TOUCH_BYTES;
      left -=
          1
              + weight
                  * tell(id, watchers.newsOf(id).orElseThrow(), result, Math.max(1, left / weight));
    }
  }

  /** Tells the next watchers of an end, and returns their number. */
  private int tell(String id, Watchers.News end, Optional<Bytes> result, int limit) {
    Watchers watchers = rules.watchers;
    List<String> next = watchers.next(id, end.lastTold(), limit);
    for (String watcher : next) {
      mail.send(
          entry.ledger().homeOf(watcher),
          new Letter.Ended(id, watcher, end.end() == Status.COMPLETED, result));
      watchers.told(id, watcher, end.end());
    }
    if (next.size() == limit) {
      watchers.news.put(id, new Watchers.News(end.end(), next.get(limit - 1)).toBytes());
    } else {
      watchers.news.remove(id);
    }
    return next.size();
  }

  /** Answers a task that watches another one only after its end, with a copy of the result. */
  void answer(Letter.Watch letter, boolean hasCompleted) {
    String id = letter.task();
    Optional<Bytes> result = hasCompleted ? rules.watchers.resultOf(id) : Optional.empty();
    mail.send(
        entry.ledger().homeOf(letter.dependent()),
        new Letter.Ended(id, letter.dependent(), hasCompleted, result));
  }

  // ---- children

  /** Returns the children of a task, after reading each. */
  List<Started.Child> childrenOf(TaskRow parent) {
    Children children = rules.children;
    return Stream.concat(
            children.named(parent).stream().filter(it -> children.isChildOf(parent, it.id())),
            Release02.awaitedChild(parent))
        .toList();
  }

  /** Returns the entries that name the open attached children of a task that starts afresh. */
  List<HistoryEntry> earlierChildren(TaskRow parent) {
    return childrenOf(parent).stream()
        .filter(it -> !it.isDetached())
        .filter(it -> tasks.findBrief(it.id()).filter(row -> row.record().isOpen()).isPresent())
        .map(it -> new HistoryEntry(EntryKind.EARLIER.entry(it.id()), entry.wall(), Bytes.EMPTY))
        .toList();
  }
}
