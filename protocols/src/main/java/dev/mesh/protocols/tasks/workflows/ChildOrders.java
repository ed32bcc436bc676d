package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.CallName;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Notes;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.queues.Mail;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.values.Attachments;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * The cancels and the signals that an exact task sends to its children. They travel as letters, so
 * they take effect in their order and in lots. The parent stays the owner of its children.
 *
 * <table>
 *   <caption>The effects of a parent's entries</caption>
 *   <tr><th>new entry</th><th>letter</th><th>to</th></tr>
 *   <tr><td>{@code cancel:}, {@code unwind:}, {@code unwind:N}</td><td>{@link Letter.Cancel}</td><td>each attached child without an outcome</td></tr>
 *   <tr><td>{@code stop:X}</td><td>{@link Letter.Cancel}</td><td>the child X</td></tr>
 *   <tr><td>{@code send:X:SIGNAL:N}</td><td>{@link Letter.Signal}</td><td>the child X; a proxy passes it on</td></tr>
 * </table>
 */
public final class ChildOrders {
  private static final Set<EntryKind> CANCELS_ALL =
      EnumSet.of(EntryKind.CANCEL, EntryKind.UNWIND, EntryKind.UNWIND_CALL);

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final TaskStore tasks;
  private final Attachments attachments;
  private final Mail mail;

  ChildOrders(
      WorkflowRules rules,
      CurrentEntry entry,
      TaskStore tasks,
      Attachments attachments,
      Mail mail) {
    this.rules = rules;
    this.entry = entry;
    this.tasks = tasks;
    this.attachments = attachments;
    this.mail = mail;
  }

  private void send(String task, Letter letter) {
    mail.send(entry.ledger().homeOf(task), letter);
  }

  // ---- the parent

  /** Sends the letters for a command that a history is about to get. */
  void follow(TaskRow parent, History history, StepCommand.Store command) {
    EntryKind kind = command.kind();
    boolean isOrder =
        kind == EntryKind.STOP || kind == EntryKind.SEND || CANCELS_ALL.contains(kind);
    if (!isOrder || history.has(command.name()) || !entry.has(Behaviour.ENDINGS)) {
      return;
    }
    switch (kind) {
      case STOP -> cancel(parent.id(), history, kind.subjectOf(command.name()));
      case SEND ->
          EntryNames.Send.of(command.name()).ifPresent(it -> signal(parent, history, it, command));
      default -> cancelAttached(parent.id(), history);
    }
  }

  void cancelAttached(String parent, History history) {
    for (HistoryEntry it : history.entries()) {
      if (Started.Child.isStoredIn(it) && !Started.Child.of(it).isDetached()) {
        cancel(parent, history, Started.nameOf(it));
      }
    }
  }

  private void cancel(String parent, History history, String name) {
    Children.startOf(history, name)
        .filter(any -> !history.hasOutcome(name))
        .ifPresent(it -> send(it.id(), new Letter.Cancel(it.id(), parent)));
  }

  private void signal(
      TaskRow parent, History history, EntryNames.Send to, StepCommand.Store command) {
    String id = CallName.hashOf(parent.record().seed().text() + " " + command.name());
    Children.startOf(history, to.child())
        .map(it ->
            new Letter.Signal(
                it.id(), parent.id(), to.signal(), id, command.value(), parent.spec().headers()))
        .ifPresentOrElse(
            it -> send(it.task(), it),
            () -> warn(parent.id(), to.signal(), to.child(), "it was never started"));
  }

  private void warn(String parent, String signal, String child, String why) {
    send(
        parent,
        new Letter.Warn(
            parent,
            "the signal '%s' has not reached the child '%s', because %s"
                .formatted(signal, child, why)));
  }

  public void receive(Letter.Warn letter) {
    entry.workOn(letter.task());
    UnaryOperator<History> warned = it -> Notes.withWarning(it, letter.text(), entry.wall());
    TaskRow task = tasks.find(letter.task()).orElse(null);
    if (task == null) {
      rules.kept.amend(letter.task(), warned);
    } else {
      entry.charge(task.weight());
      tasks.replaceKept(task, task.with(warned.apply(task.record().history())));
    }
  }

  // ---- the child

  /** Cancels a child that runs again, if its parent had cancelled it while it was not open. */
  void reopened(TaskRow.Owner owner) {
    tasks
        .find(owner.parent())
        .map(it -> it.record().history())
        .filter(it -> cancelledIn(it).contains(owner.step()))
        .ifPresent(it -> cancel(owner.parent(), it, owner.step()));
  }

  public void receive(Letter.Cancel letter) {
    entry.workOn(letter.task());
    TaskRow child =
        tasks.find(letter.task()).filter(it -> it.isChildOf(letter.parent())).orElse(null);
    if (child != null && (child.record().isOpen() || child.record().isStuck())) {
      String step = child.ties().owner().orElseThrow().step();
      rules.stops.cancelChild(child, child.ownedBy(new TaskRow.Owner(letter.parent(), step, true)));
    }
  }

  public void receive(Letter.Signal letter) {
    entry.workOn(letter.task());
    Optional<TaskRow> child =
        tasks
            .find(letter.task())
            .filter(it ->
                it.isChildOf(letter.parent())
                    || OwnIds.originOf(it.record())
                        .map(from -> from.parent().equals(letter.parent()))
                        .orElse(it.spec().serial().flatMap(Serial::caller).isPresent()));
    entry.charge((long) letter.bytes() + child.map(TaskRow::weight).orElse(0));
    Optional<String> keyed = child.map(TaskRow::record).flatMap(ChildProxies::childOf);
    if (keyed.isPresent()) {
      send(
          keyed.get(),
          new Letter.Signal(
              keyed.get(),
              letter.parent(),
              letter.name(),
              letter.signalId(),
              letter.value(),
              letter.headers()));
    } else {
      deliver(child, letter)
          .ifPresent(why -> warn(letter.parent(), letter.name(), letter.task(), why));
    }
  }

  /** Queues a signal, or returns why that is not possible. */
  private Optional<String> deliver(Optional<TaskRow> child, Letter.Signal letter) {
    Optional<TaskRow> stuck =
        child.filter(it -> it.record().isStuck() && entry.has(Behaviour.HEARD_SIGNALS));
    if (stuck.isEmpty() && child.filter(it -> it.record().isOpen()).isEmpty()) {
      return Optional.of("that task was not open");
    } else if (!letter.largeValue().map(attachments.values()::isWhole).orElse(true)) {
      return Optional.of("its large value was on its way at the time of a backup");
    }
    HistoryEntry signal = HistoryEntry.signal(letter.name(), entry.wall(), letter.value());
    Change.Post post =
        new Change.Post(
            letter.task(),
            signal,
            Optional.of(letter.signalId()),
            letter.headers(),
            Optional.empty());
    Verdict verdict =
        stuck.isPresent() ? rules.signals.postToStuck(stuck.get(), post) : rules.signals.post(post);
    return verdict == Verdict.TOO_MANY
        ? Optional.of("the history of that task is full")
        : Optional.empty();
  }

  // ---- restores, which lose the letters that are on their way

  /** Returns the entries of the children without an outcome that an exact history has cancelled. */
  public List<String> cancelledIn(History history) {
    if (!rules.stops.isExact(history)) {
      return List.of();
    }
    List<String> cancelled = new ArrayList<>();
    boolean cancelsAll = history.has(EntryKind.CANCEL);
    for (int i = history.entries().size() - 1; i >= 0; i--) {
      HistoryEntry it = history.entries().get(i);
      cancelsAll = cancelsAll || CANCELS_ALL.contains(it.kind());
      if (Started.Child.isStoredIn(it)
          && ((cancelsAll && !Started.Child.of(it).isDetached())
              || history.has(EntryKind.STOP.entry(Started.nameOf(it))))) {
        cancelled.add(Started.nameOf(it));
      }
    }
    cancelled.removeIf(history::hasOutcome);
    return cancelled;
  }

  /** Repeats the cancels of a restored parent. */
  public void cancelAgain(TaskRow parent) {
    History history = parent.record().history();
    cancelledIn(history).forEach(it -> cancel(parent.id(), history, it));
  }

  /** Repeats the signals that the parents of this ledger had on their way in the old ledgers. */
  public void copySignals(List<ChildOrders> sources) {
    List<Letter.Signal> signals = new ArrayList<>();
    for (ChildOrders source : sources) {
      source.mail.forEach(letter -> {
        if (letter instanceof Letter.Signal it && entry.ledger().keeps(it.parent())) {
          signals.add(it);
        }
      });
    }
    signals.forEach(it -> send(it.task(), it));
  }
}
