package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Lets an ended task remember who has heard of its end: its first successors, and its notification.
 * If the task runs again, the operator is warned of the successors, and the URL is called again.
 */
public final class Followers {
  /** An ended task remembers so many successors. */
  private static final int MAX_SUCCESSORS = 3;

  private static final Pattern NOTIFICATION =
      Pattern.compile(":" + Outcomes.NOTIFY_KIND + "(\\.\\d+)?");

  /** The latest task that reports the end of another one to a URL. */
  public record Notification(String id, TaskContent content) {
    private Bytes toBytes() {
      BinaryWriter out = new BinaryWriter(content.length()).text(id);
      content.writeTo(out);
      return out.done();
    }

    private static Notification fromBytes(Bytes bytes) {
      BinaryReader in = new BinaryReader(bytes);
      return new Notification(in.text(), TaskContent.readFrom(in));
    }
  }

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final TaskStore tasks;

  Followers(WorkflowRules rules, CurrentEntry entry, TaskStore tasks) {
    this.rules = rules;
    this.entry = entry;
    this.tasks = tasks;
  }

  /** Returns whether an id is one that the notifications of a task get. */
  static boolean isNotificationOf(String task, String id) {
    return id.startsWith(task) && NOTIFICATION.matcher(id.substring(task.length())).matches();
  }

  // ---- remembering

  /** Returns a task that ends now with the marks of its watchers. */
  public TaskRow marked(TaskRow task) {
    if (!task.isWatched() || !entry.has(Behaviour.CAREFUL_REPAIRS)) {
      return task;
    }
    History history = withNotification(task.id(), task.record().history());
    for (String watcher : rules.watchers.first(task, MAX_SUCCESSORS + 1)) {
      history = withSuccessor(task.id(), history, watcher);
    }
    return task.with(history);
  }

  /**
   * Notes a task that begins to watch another one after its end. A successor of very many ended
   * tasks is noted only at those that fit into one lot of work.
   */
  void watchedLate(String id, String watcher) {
    boolean notifies = isNotificationOf(id, watcher);
    if (!entry.has(Behaviour.CAREFUL_REPAIRS) || !(notifies || entry.hasRoomInLot())) {
      return;
    }
    UnaryOperator<History> change =
        history -> notifies ? withNotification(id, history) : withSuccessor(id, history, watcher);
    TaskRow failed = tasks.find(id).orElse(null);
    if (failed == null) {
      rules.kept.amend(id, change);
      return;
    }
    TaskRow next = failed.with(change.apply(failed.record().history()));
    entry.charge(2L * failed.weight());
    if (next.bytes() != failed.bytes()) {
      tasks.replaceKept(failed, next);
    }
  }

  private History withSuccessor(String id, History history, String watcher) {
    List<String> known = new ArrayList<>(successorsOf(history));
    if (isNotificationOf(id, watcher)
        || known.contains(watcher)
        || known.size() >= MAX_SUCCESSORS) {
      return history;
    }
    known.add(watcher);
    Bytes ids = Bytes.utf8(String.join(" ", known));
    return history.replacing(new HistoryEntry(EntryKind.SUCCESSORS, entry.wall(), ids));
  }

  private History withNotification(String id, History history) {
    return history.has(EntryKind.NOTIFICATION)
        ? history
        : firstNotificationOf(id).map(it -> with(history, it)).orElse(history);
  }

  private History with(History history, Notification notification) {
    return history.replacing(
        new HistoryEntry(EntryKind.NOTIFICATION, entry.wall(), notification.toBytes()));
  }

  /** Returns a history for another task, which these followers do not follow. */
  public static History withoutMarks(History history) {
    return history.without(EntryKind.SUCCESSORS).without(EntryKind.NOTIFICATION);
  }

  // ---- reading

  private static List<String> successorsOf(History history) {
    return history
        .find(EntryKind.SUCCESSORS)
        .map(it -> List.of(it.result().asUtf8().split(" ")))
        .orElse(List.of());
  }

  /** Returns some successors that have got an end of a task, and will not get another one. */
  public List<String> successorsBeyond(TaskRecord task) {
    return successorsOf(task.history()).stream().filter(it -> !isWatching(it, task)).toList();
  }

  /** A successor that has failed with its predecessor goes on watching, and can be retried. */
  private boolean isWatching(String successor, TaskRecord task) {
    return (task.isOpen() || task.isFailedOrStuck())
        && rules.watchers.isWatching(successor, task.id());
  }

  /** Returns the notification of a task, from its mark or as long as it is kept itself. */
  public Optional<Notification> notificationOf(TaskRecord task) {
    return task.history()
        .find(EntryKind.NOTIFICATION)
        .map(it -> Notification.fromBytes(it.result()))
        .or(() -> firstNotificationOf(task.id()));
  }

  private Optional<Notification> firstNotificationOf(String id) {
    return Optional.of(id + ":" + Outcomes.NOTIFY_KIND)
        .filter(tasks::isKnown)
        .flatMap(rules.kept::findWhole)
        .filter(it -> it.content().readKind().equals(Outcomes.NOTIFY_KIND))
        .filter(it -> it.content().hasPayload() && it.content().hasPredecessors())
        .map(it -> new Notification(it.id(), it.content()));
  }

  // ---- running again

  /**
   * Lets the next end of a task that is open again be reported, too. The new call waits for the
   * earlier one, so that the URL hears of the latest end last.
   */
  public void notifyAgain(String id, Notification earlier) {
    Optional<TaskRow> open = tasks.findBrief(earlier.id()).filter(it -> it.record().isOpen());
    if (open.filter(it -> it.waits().tasks().contains(id)).isPresent()) {
      return; // it has not heard of the earlier end
    }
    List<String> after = open.isPresent() ? List.of(id, earlier.id()) : List.of(id);
    TaskContent content = earlier.content();
    String next = tasks.freeId(id + ":" + Outcomes.NOTIFY_KIND);
    entry.charge(LedgerBounds.TOUCH_BYTES);
    tasks.accept(
        tasks.newTask(next, content.with(content.readSpec().with(new Predecessors(after, true)))));
    TaskRow task = tasks.find(id).orElseThrow();
    tasks.replace(task, task.with(with(task.record().history(), new Notification(next, content))));
  }
}
