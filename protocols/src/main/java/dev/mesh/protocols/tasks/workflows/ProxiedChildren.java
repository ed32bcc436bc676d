package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.Undos;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.queues.Mail;
import dev.mesh.protocols.tasks.spec.OwnId;
import dev.mesh.protocols.tasks.spec.Queueing;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.Optional;

/**
 * The rules for a child that has a proxy, at the child's own ledger. They start and stop the child
 * as its proxy asks, and answer with its end. {@link ChildProxies} has the parent's side.
 */
public final class ProxiedChildren {
  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final TaskStore tasks;
  private final EndedTasks endedTasks;
  private final KeyRows keyRows;
  private final Mail mail;

  ProxiedChildren(
      WorkflowRules rules,
      CurrentEntry entry,
      LedgerBounds bounds,
      TaskStore tasks,
      EndedTasks endedTasks,
      KeyRows keyRows,
      Mail mail) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.tasks = tasks;
    this.endedTasks = endedTasks;
    this.keyRows = keyRows;
    this.mail = mail;
  }

  public void receive(Letter.Start letter) {
    entry.workOn(letter.task());
    entry.charge(letter.bytes());
    Queueing queueing = letter.content().readQueueing();
    Optional<String> key = queueing.serial().map(Serial::key);
    String caller = queueing.proxyOf(letter.task()).orElseThrow();
    if (queueing.ownId().isPresent()) {
      rules.ownIds.started();
      if (isTaken(letter.task(), queueing)) {
        refuse(letter.task(), queueing, OwnIds.whyTaken(letter.task()));
        return;
      }
    }
    if (entry.has(Behaviour.OWED_CHILD_STARTS_ONCE) && isOwed(letter.task())) {
      return; // a restore has repeated the letter, and the child's id may be forgotten by now
    }
    if (tasks.isKnown(letter.task())) {
      answerAgain(letter.task(), caller);
    } else if (key.isPresent() && keyRows.waiting(key.get()) >= bounds.keyQueue()) {
      refuse(letter.task(), queueing, whyFull(key.get(), bounds));
    } else {
      TaskRow child = tasks.newTask(letter.task(), letter.content()).withSeed(letter.seed());
      tasks.accept(waitsForFix(child.id(), queueing) ? FixWaits.inheriting(child) : child);
    }
  }

  private static boolean waitsForFix(String id, Queueing child) {
    return child.serial().flatMap(Serial::caller).filter(Serial.Caller::waitsForFix).isPresent()
        || child.originOf(id).filter(OwnId.Origin::waitsForFix).isPresent();
  }

  private void refuse(String id, Queueing child, String why) {
    String caller = child.proxyOf(id).orElseThrow();
    if (waitsForFix(id, child)) {
      mail.send(
          entry.ledger().homeOf(caller),
          new Letter.Mark(id, caller, EntryKind.REFUSED.entry(), ""));
    }
    fail(id, caller, why);
  }

  private boolean isTaken(String id, Queueing child) {
    return (tasks.isKnown(id) || isOwed(id))
        && !tasks
            .findRecord(id)
            .or(() -> rules.owedEnds.childOf(id))
            .flatMap(OwnIds::originOf)
            .equals(child.originOf(id));
  }

  public static String whyFull(String key, LedgerBounds bounds) {
    return "%s tasks wait for the key '%s'; submit again when some have ended"
        .formatted(bounds.keyQueue(), key);
  }

  public void receive(Letter.Stop letter) {
    entry.workOn(letter.task());
    TaskRow child =
        tasks
            .find(letter.task())
            .filter(it -> it.record().isOpen() || it.record().isStuck())
            .orElse(null);
    boolean isOther =
        entry.has(Behaviour.ENDINGS)
            && tasks
                .findRecord(letter.task())
                .filter(it -> !OwnIds.isBehind(it, letter.caller()))
                .isPresent();
    if (isOther) {
      fail(letter.task(), letter.caller(), OwnIds.whyTaken(letter.task()));
    } else if (child != null && !Rivals.outlivesCaller(child)) {
      rules.stops.cancelChild(child, child.with(child.seat().unwanted()));
    } else if (child == null && tasks.isKnown(letter.task())) {
      answerAgain(letter.task(), letter.caller());
    } else {
      send(
          new Letter.Returned(
              letter.task(),
              letter.caller(),
              new End(Status.CANCELLED, Bytes.EMPTY, 0, entry.wall()),
              Optional.empty()));
    }
  }

  /** Answers for a known task, unless an answer is yet to come. */
  private void answerAgain(String id, String caller) {
    Optional<TaskRecord> task = tasks.find(id).map(TaskRow::record).or(() -> endedTasks.find(id));
    entry.charge(bounds.pageWeight() / 8 + task.map(TaskRecord::bytes).orElse(0));
    if (task.isEmpty()) {
      fail(
          id,
          caller,
          "task '%s' has ended and is no longer kept (mesh.tasks.retention)".formatted(id));
    } else if (!isOwed(id)) {
      Optional<End> outran = endOfOutrunCancel(task.get());
      task.get()
          .end()
          .flatMap(end -> answerOf(task.get(), end))
          .map(answer -> outran.map(it -> withEnd(answer, it)).orElse(answer))
          .ifPresent(answer -> {
            sendMarks(task.get().history(), answer);
            send(answer);
          });
    }
  }

  /** Returns the end of the clean-up that has done all the work of a stopped task. */
  private Optional<End> endOfOutrunCancel(TaskRecord stopped) {
    return stopped
        .history()
        .find(EntryKind.CLEANUP)
        .filter(any -> entry.has(Behaviour.STATE_OF_CLEANUP))
        .flatMap(it -> endedTasks.find(it.result().asUtf8()))
        .filter(it -> it.history().has(EntryKind.OUTRAN))
        .flatMap(TaskRecord::end);
  }

  static Letter.Returned withEnd(Letter.Returned answer, End end) {
    return new Letter.Returned(answer.task(), answer.caller(), end, Optional.empty());
  }

  /** Returns whether the answer for a stopped child waits until nothing of that child works. */
  private boolean isOwed(String id) {
    return rules.owedEnds.isOwed(id)
        || Serial.keyOf(id)
            .flatMap(it -> keyRows.read(it).owed())
            .filter(it -> it.task().equals(id))
            .isPresent();
  }

  private void fail(String id, String caller, String error) {
    send(
        new Letter.Returned(
            id,
            caller,
            new End(Status.FAILED, Bytes.utf8(error), 0, entry.wall()),
            Optional.empty()));
  }

  /** Returns the letter for the proxy of a task, if it has one and is not stuck. */
  Optional<Letter.Returned> answerOf(TaskRecord task, End end) {
    return task.content()
        .readQueueing()
        .proxyOf(task.id())
        .filter(any -> !end.isStuck())
        .map(it -> new Letter.Returned(task.id(), it, end, causeOf(task, end)));
  }

  private Optional<Bytes> causeOf(TaskRecord task, End end) {
    return end.status() == Status.CANCELLED && entry.has(Behaviour.WINNER_OF_CHILD)
        ? task.history().find(EntryKind.SUPERSEDED).map(HistoryEntry::result)
        : Outcomes.causeOf(task, end);
  }

  /** Tells the proxy of a task without a key, if it has one, of the task's end. */
  void ended(TaskRow task, End end) {
    if (task.spec().queueing().ownId().isPresent() && !rules.owedEnds.isOwed(task.id())) {
      answerOf(task.record(), end)
          .ifPresent(it -> {
            sendMarks(task.record().history(), it);
            send(it);
          });
    }
  }

  /** Tells a proxy that its child was terminated or refused, or what a new child would repeat. */
  void sendMarks(History child, Letter.Returned answer) {
    if (child.has(EntryKind.TERMINATED)) {
      sendMark(answer, EntryKind.TERMINATED, "");
    } else if (child.has(EntryKind.FIX) && FixWaits.isRefused(child)) {
      sendMark(answer, EntryKind.REFUSED, "");
    } else if (answer.end().status() == Status.FAILED
        && rules.stops.isExact(child)
        && child.has(EntryKind.KEY)) {
      Undos.firstAtMostOnce(child).ifPresent(it -> sendMark(answer, EntryKind.ONCE, it));
      if (entry.has(Behaviour.TRUE_ADVICE)) {
        sendMark(answer, EntryKind.REPEATS, Repetitions.of(child));
      }
    }
  }

  private void sendMark(Letter.Returned answer, EntryKind kind, String value) {
    mail.send(
        entry.ledger().homeOf(answer.caller()),
        new Letter.Mark(answer.task(), answer.caller(), kind.entry(), value));
  }

  void send(Letter.Returned answer) {
    mail.send(entry.ledger().homeOf(answer.caller()), answer);
  }
}
