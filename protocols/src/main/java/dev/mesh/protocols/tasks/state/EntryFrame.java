package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.MeshException;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskFaultException;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskRow.Waits;
import dev.mesh.protocols.tasks.values.Account;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * What happens in an entry besides its changes: discards before them, the lots of left-over work
 * after them, and the report of a rule that throws.
 */
final class EntryFrame implements LedgerEntry.Applier {
  private static final Bytes DISCARDED =
      Bytes.utf8(
          "an operator has discarded the task with its payload and steps, because a defect of the mesh had stopped the ledger at it; submit it again under a new id");

  /** Stands for a discarded task that the ledger had not accepted yet. */
  private static final TaskContent UNKNOWN_TASK =
      TaskContent.of(
          new TaskSpec(
              new Requirement("discarded", Set.of(), Requirement.Way.AUCTION).toBytes(),
              0,
              0,
              0,
              Long.MAX_VALUE,
              Predecessors.NONE,
              Optional.empty(),
              Optional.empty()),
          Bytes.EMPTY);

  private final LedgerState state;
  private final CurrentEntry entry;
  private final LedgerRules today;
  private final RuleTable rules;
  private final RuleTable release02Rules;

  /** The tasks that an operator takes out just before the current entry. */
  private List<String> discarded = List.of();

  EntryFrame(LedgerState state) {
    this.state = state;
    this.entry = state.entry;
    this.today = new LedgerRules(state, this);
    this.rules = today.table();
    this.release02Rules = new Release02Rules(state, today).table();
  }

  /** See {@link LedgerState#apply(Bytes, int, List)}. */
  Bytes apply(Bytes logEntry, List<String> discardedTasks) {
    discarded = discardedTasks;
    Bytes verdicts = LedgerEntry.apply(logEntry, this);
    betweenChanges(this::endEntry);
    return verdicts;
  }

  @Override
  public Verdict apply(Change change) {
    entry.workOn(change.task());
    return discarded.contains(change.task()) ? Verdict.STALE : guarded(() -> byRule(change));
  }

  private Verdict byRule(Change change) {
    Verdict verdict = (entry.isStamped() ? rules : release02Rules).apply(change);
    // A task whose predecessors have ended joins its key before the next task of the entry.
    if (change instanceof Change.Submit it
        && it.content().hasPredecessors()
        && entry.has(Behaviour.SUCCESSORS_IN_KEY_ORDER)
        && Serial.keyOf(it.id()).isPresent()) {
      deliverToSelf();
    }
    return verdict;
  }

  private Verdict guarded(Supplier<Verdict> rule) {
    try {
      return rule.get();
    } catch (MeshException ofStore) {
      throw ofStore;
    } catch (RuntimeException | StackOverflowError e) {
      throw new TaskFaultException(entry.task(), e);
    }
  }

  private void betweenChanges(Runnable work) {
    entry.workOn("");
    guarded(() -> {
      work.run();
      return Verdict.DONE;
    });
  }

  @Override
  public void begin(Stamp stamp, LedgerId ledger) {
    entry.begin(stamp, ledger);
    betweenChanges(this::beginEntry);
  }

  private void beginEntry() {
    discarded.forEach(this::discard);
    if (!entry.has(Behaviour.WORK_IN_LOTS)) {
      state.release03.goOn();
      state.dependencies.goOn();
      deliverToSelf();
    }
    entry.beginLot(state.bounds.lotBytes()); // for the letters of other ledgers
  }

  @Override
  public void beginUnstamped(long wallMillis) {
    entry.beginUnstamped(wallMillis);
    betweenChanges(() -> discarded.forEach(this::discard));
  }

  /** Gives each kind of work that the changes have left one lot. */
  private void endEntry() {
    if (entry.has(Behaviour.WORK_IN_LOTS)) {
      inLot(state.children::goOn);
      inLot(state.watchers::goOn);
      inLot(state.dependencies::goOn);
      inLot(state.nextTasks::goOn);
      entry.beginLot(state.bounds.lotBytes()); // the leader has weighed most of these letters
      deliverToSelf();
      if (entry.has(Behaviour.LANES)) {
        entry.beginLot(state.bounds.lotBytes());
        state.lanes.settle(state.token, state.limitOrder::admitted);
        deliverToSelf();
      }
    } else if (!entry.ledgerHas(Behaviour.WORK_IN_LOTS)) {
      deliverToSelf();
    }
    entry.workOn("");
    state.lanes.endEntry();
    state.limits.endEntry();
  }

  private void inLot(Runnable work) {
    entry.beginLot(state.bounds.backgroundBytes());
    work.run();
  }

  /** Lets a task fail without its payload and its history, which a rule could not cope with. */
  private void discard(String id) {
    entry.workOn(id);
    if (!state.isKnown(id)) { // its submission has failed, and the caller may repeat that
      state.tasks.accept(state.tasks.newTask(id, UNKNOWN_TASK));
    }
    state.find(id).map(state.windows::withoutBacklog).ifPresent(this::discard);
  }

  private void discard(TaskRow task) {
    TaskRow stripped = task.with(task.record().withoutData()).with(Waits.NONE);
    state.dependencies.forget(task);
    state.tasks.replace(task, stripped);
    if (task.record().isFailedOrStuck()) {
      state.failures.remove(task);
      state.failures.add(stripped);
    } else {
      state.shared.release(task);
      byRule(
          new Change.End(task.id(), 0, new End(Status.FAILED, DISCARDED, 0, entry.wall(), true)));
    }
  }

  // ---- letters

  private void deliverToSelf() {
    state.mail.drain(letter -> receive(entry.ledger().number(), letter));
  }

  void receive(Letter.Batch letters) {
    state.mail.receive(letters, letter -> receive(letters.from(), letter));
  }

  private void receive(int from, Letter letter) {
    entry.workOn("");
    entry.charge(LedgerBounds.TOUCH_BYTES);
    switch (letter) {
      case Letter.Watch it -> state.watchers.receive(it);
      case Letter.Unwatch it -> state.watchers.receive(it);
      case Letter.Ended it -> state.dependencies.receive(it);
      case Letter.Ask it -> state.limits.receive(from, it);
      case Letter.Release it -> state.limits.receive(from, it);
      case Letter.Grant it -> {
        // Without such a task, the request was withdrawn, and that letter takes the permit back.
        entry.workOn(it.task());
        Optional<TaskRow> task = state.tasks.open(it.task());
        entry.charge(task.map(TaskRow::bytes).orElse(0));
        if (task.filter(asker -> asker.permit().ticket() == it.ticket()).isPresent()) {
          state.tasks.change(task, asker -> asker.with(asker.permit().granted(entry.steady())));
        } else {
          state.tasks.change(
              task.filter(asker -> !asker.seat().permits().isEmpty()),
              asker -> state.firstLimits.granted(asker, it.ticket()));
        }
      }
      case Letter.Piece it -> state.mail.receivePiece(from, it.piece());
      case Letter.Unpin it ->
          state.attachments.values().use(it.value(), Account.fromLedger(from), -1);
      case Letter.Start it -> state.proxied.receive(it);
      case Letter.Stop it -> state.proxied.receive(it);
      case Letter.Returned it -> state.proxies.receive(it);
      case Letter.Cancel it -> state.childOrders.receive(it);
      case Letter.Signal it -> state.childOrders.receive(it);
      case Letter.Warn it -> state.childOrders.receive(it);
      case Letter.Mark it -> state.proxies.receive(it);
      case Letter.Terminate it -> new Terminations(state).receive(it, today);
      case Letter.HasUndo it -> state.earlyStops.receive(it);
      case Letter.Retry it -> {
        RetryRefusals.warningFor(state, it)
            .ifPresent(
                warning -> state.mail.send(state.entry.ledger().homeOf(it.caller()), warning));
        RetryRefusals.allowedBy(state, it)
            .filter(child -> !today.isDiscarded(child))
            .ifPresent(today::reopen);
      }
      case Letter.Probe it -> state.deadlocks.receive(it);
      case Letter.Overdue it -> state.deadlocks.receive(it);
      case Letter.GiveUp it -> state.deadlocks.receive(it);
    }
  }
}
