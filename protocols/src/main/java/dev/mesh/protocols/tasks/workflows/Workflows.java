package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.history.Arrivals;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.Defects;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Trait;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.Notes;
import dev.mesh.protocols.tasks.history.QueuedSignals;
import dev.mesh.protocols.tasks.history.SetAside;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.history.StartingSignals;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.Unread;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.spec.Seed;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskRow.Owner;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.values.Attachments;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The rules for tasks with durable steps: what the commands of a handler do, and how the end of a
 * child gets into its parent's history. A child is in its parent's ledger, so one change updates
 * both. {@link Cleanups} has what follows from a cancel.
 */
public final class Workflows {

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final TaskStore tasks;
  private final Attachments attachments;

  Workflows(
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

  // ---- commands

  /** Returns a held task with its due timers and the entries of the commands. */
  public TaskRow carryOut(TaskRow held, List<StepCommand> commands) {
    TaskRow task = held;
    if (entry.has(Behaviour.STREAMS)) {
      attachments.follow(task, task.record().award().orElseThrow().token(), commands);
    }
    String worker = task.record().award().orElseThrow().worker().peer().value();
    History history = task.record().history().withDueTimers(entry.stamp());
    boolean hasAdvanced = false;
    boolean hasDefect = Defects.since(history).isPresent();
    for (StepCommand command : commands) {
      hasAdvanced =
          hasAdvanced
              || (entry.has(Behaviour.PROGRESS_CLEARS_LOSSES) && isProgress(history, command));
      if (entry.has(Behaviour.HANDLED_FAILURES)) {
        markHandled(task, history, command);
      }
      if (hasDefect && FixWaits.getsFurther(history, command)) {
        history = Defects.cleared(history);
      }
      history = Notes.before(history, command.entry());
      if (command instanceof StepCommand.Store it && it.isTag()) {
        task = task.with(it.addTo(task.spec().tags()));
      } else if (command instanceof StepCommand.Store it) {
        rules.childOrders.follow(task, history, it);
        rules.earlyStops.follow(task, history, it);
        Bytes value = it.passesValueOn() ? Bytes.EMPTY : it.value();
        HistoryEntry next =
            new HistoryEntry(it.name(), entry.wall(), value, worker, it.tookMillis());
        history = Notes.stored(history, attachments.overflow().placed(history, next, 0));
      } else if (!history.has(command.entry())) {
        history = start(task, history, command);
      }
    }
    rules.nextStates.follow(task, history, commands);
    if (entry.has(Behaviour.MAILBOX)) {
      rules.exactKinds.follow(task.kind(), held.record().history(), history);
    }
    TaskRecord record = task.record();
    return (hasAdvanced ? task.with(record.withoutLosses()) : task).with(history);
  }

  /** Gives the late result of a stopped run to the clean-up that still waits for that run. */
  public void storeLate(String id, long token, StepCommand command) {
    if (!(command instanceof StepCommand.Store late && EntryKind.LATE_RESULT.matches(late.name()))
        || rules.holds.waiterForRun(id, token).isEmpty()) {
      return;
    }
    HistoryEntry result =
        new HistoryEntry(
            EntryKind.LATE_RESULT.subjectOf(late.name()),
            entry.wall(),
            late.value(),
            "",
            late.tookMillis());
    TaskRow cleanup =
        rules
            .holds
            .cleanupOf(id)
            .flatMap(tasks::find)
            .filter(it -> it.record().award().isEmpty())
            .orElse(null);
    if (cleanup != null
        && result.kind() == EntryKind.STEP
        && LargeValue.referredBy(late.value()).map(attachments.values()::isWhole).orElse(true)
        && attachments.fits(cleanup.record().history(), result)
        && cleanup
            .record()
            .history()
            .hasRoom(EntryKind.Author.HANDLER, 1, result.bytes(), bounds)) {
      tasks.replace(cleanup, cleanup.with(cleanup.record().history().with(result)));
    }
  }

  /** A task that gets further is not what has killed its earlier workers. */
  static boolean isProgress(History history, StepCommand command) {
    return EntryKind.of(command.entry()).has(Trait.REPLAYED)
        && !EntryKind.UNSEEN.matches(command.entry())
        && !history.has(command.entry());
  }

  private History start(TaskRow task, History history, StepCommand command) {
    if (command instanceof StepCommand.StartTimer it) {
      Bytes timer = new Started.Timer(entry.steady() + it.millis(), it.note()).toBytes();
      return history.plus(new HistoryEntry(it.entry(), entry.wall(), timer));
    }
    String id = EntryNames.childId(task.id(), command.name());
    if (command instanceof StepCommand.RefuseChild it) {
      // A child from before a fresh start may have the id, and must not pass for this one.
      String unused = entry.has(Behaviour.TRUE_CHILD_IDS) ? freeChildId(id) : id;
      return refused(history, it.name(), new Started.Child(unused, it.check(), true), it.why());
    }
    StepCommand.StartChild it = (StepCommand.StartChild) command;
    return rules
        .release02
        .withSubmitted(task, history, it, id)
        .orElseGet(() -> submit(task, history, it, freeChildId(id)));
  }

  private String freeChildId(String usual) {
    String id = tasks.freeId(usual);
    return id.length() > EntryNames.MAX_CHILD_ID && entry.has(Behaviour.EXACT_KINDS)
        ? tasks.freeId(EntryNames.shortened(id, EntryNames.MAX_CHILD_ID))
        : id;
  }

  private History submit(
      TaskRow parent, History history, StepCommand.StartChild command, String id) {
    Started.Child child = new Started.Child(id, command.check(), command.isDetached());
    if (id.length() > EntryNames.MAX_CHILD_ID) {
      return refused(
          history,
          command.name(),
          child,
          "its id is too long; give its parent or itself a shorter name");
    }
    TaskContent content =
        withHeadersOf(parent, withTagsOf(parent, withTenantOf(parent, command.content())));
    boolean hasKey = content.readQueueing().serial().isPresent();
    boolean hasProxy = hasKey || content.readQueueing().ownId().isPresent();
    List<String> heldKeys =
        hasKey && (!command.isDetached() || entry.has(Behaviour.DEADLOCK_PROBES))
            ? rules.proxies.keysHeldFor(parent)
            : List.of();
    Optional<String> why =
        hasProxy ? rules.proxies.refusal(content.readSpec(), heldKeys) : Optional.empty();
    why = why.or(() -> excessOf(content));
    if (why.isPresent()) {
      return refused(history, command.name(), child, why.get());
    }
    boolean inherits = FixWaits.isInheritedBy(command, history);
    Optional<Seed> seed =
        Optional.of(parent.record().seed().ofChild(command.name()))
            .filter(any -> entry.has(Behaviour.DERIVED_SEEDS));
    TaskRow task =
        hasProxy
            ? rules.proxies.start(
                parent.id(),
                content,
                new Serial.Caller(
                    id, !command.isDetached(), heldKeys, rules.stops.isExact(history), inherits),
                seed)
            : Siblings.newChild(entry, tasks, parent.id(), history, id, content).withSeed(seed);
    why =
        tasks
            .unknownPredecessor(task)
            .map("it cannot wait for task '%s', which was not submitted before it"::formatted);
    if (why.isPresent()) {
      return refused(history, command.name(), child, why.get());
    }
    boolean isCancelled =
        !command.isDetached() && rules.stops.isExact(history) && history.has(EntryKind.CANCEL);
    task = inherits && !hasProxy ? FixWaits.inheriting(task) : task;
    tasks.accept(task.ownedBy(new Owner(parent.id(), command.name(), isCancelled)));
    String notification = id + ":" + Outcomes.NOTIFY_KIND;
    command
        .notification()
        .filter(any -> !tasks.isKnown(notification))
        .map(it -> TaskContent.of(it.readSpec().afterAny(id), it.payload(), it.readTrace()))
        .ifPresent(it -> tasks.accept(tasks.newTask(notification, it)));
    return started(history, command.name(), child);
  }

  private static TaskContent withTenantOf(TaskRow parent, TaskContent child) {
    return parent
        .spec()
        .tenant()
        .filter(any -> child.readQueueing().tenant().isEmpty())
        .map(it -> child.with(child.readSpec().with(child.readQueueing().with(it))))
        .orElse(child);
  }

  private static TaskContent withTagsOf(TaskRow parent, TaskContent child) {
    Tags tags = parent.spec().tags();
    return tags.isEmpty()
        ? child
        : child.with(child.readSpec().with(child.readTags().inheriting(tags)));
  }

  private static TaskContent withHeadersOf(TaskRow parent, TaskContent child) {
    Headers headers = parent.spec().headers();
    return headers.isEmpty()
        ? child
        : child.with(child.readSpec().with(child.readHeaders().inheriting(headers)));
  }

  /** Returns why a child cannot have what it inherits. */
  private static Optional<String> excessOf(TaskContent child) {
    return child.readTags().all().size() > Tags.MAX
        ? Optional.of("with those of its parent, it would have more than " + Tags.MAX + " tags")
        : child.readHeaders().refusal().map("with those of its parent, %s"::formatted);
  }

  History started(History history, String name, Started.Child child) {
    return history.with(
        new HistoryEntry(EntryKind.START.entry(name), entry.wall(), child.toBytes()));
  }

  private History refused(History history, String name, Started.Child child, String why) {
    String error = "task '%s' was not accepted: %s".formatted(child.id(), why);
    return FixWaits.withRefusal(started(history, name, child), name, entry.wall())
        .plus(Outcomes.failure(name, entry.wall(), error));
  }

  // ---- children

  /** Returns a task that is done with a warning of each refused child that it knows nothing of. */
  public TaskRow warnedOfRefusals(TaskRow task) {
    History history = task.record().history();
    if (!entry.has(Behaviour.WARNING_OF_REFUSED_CHILD) || !history.hasBegun()) {
      return task;
    }
    History warned = history;
    for (HistoryEntry it : history.entries()) {
      if (EntryKind.ENDED.matches(it.name()) && isUnheardRefusal(history, it)) {
        String warning =
            "the handler has not asked for a child that never ran: " + it.result().asUtf8();
        warned = Notes.withWarning(warned, warning, entry.wall());
      }
    }
    return task.with(warned);
  }

  /** Only a refusal comes right behind the start of its child, and has no task. */
  private boolean isUnheardRefusal(History history, HistoryEntry end) {
    String name = EntryKind.ENDED.subjectOf(end.name());
    int between = history.has(EntryKind.REFUSED.entry(name)) ? 1 : 0;
    return !history.has(EntryKind.FAILED.entry(name))
        && history.positionOf(end.name())
            == history.positionOf(EntryKind.START.entry(name)) + between + 1
        && Children.startOf(history, name).filter(it -> !tasks.isKnown(it.id())).isPresent();
  }

  /** Returns a waiting task with the history for its next run. */
  public TaskRow woken(TaskRow task) {
    History history = noted(task.record().history());
    // The state that an earlier run has sent must not commit with the result of this run.
    history =
        task.isHead() && !rules.stops.isExact(history)
            ? history.without(EntryKind.NEXT_KEY_STATE).without(EntryKind.STATE_COUNTS)
            : history;
    return task.with(rules.release02.withCaughtChildren(task.id(), history).woken(entry.stamp()));
  }

  /** Returns a history whose note has the wait of its handler. */
  public History noted(History history) {
    if (rules.stops.isCancelDue(history)) { // later runs must still find the wait before the cancel
      return history.awaits().isPresent() ? Notes.withoutWorking(history) : history;
    }
    return entry.has(Behaviour.NOTES) ? Notes.withWait(history) : history;
  }

  /** Tells the parent of a task, and passes a cancel on. Returns the record to keep. */
  public TaskRecord ended(TaskRow task, End end) {
    History history = task.record().history();
    TaskRecord shown =
        entry.has(Behaviour.UNTAKEN_SIGNALS) && history.hasSignals()
            ? task.with(rules.signals.withUnread(task.kind(), history)).record()
            : task.record();
    TaskRecord ended = shown.ended(end, bounds);
    if (!end.isStuck() && !rules.owedEnds.putOff(task, end)) {
      task.ties().owner().ifPresent(it -> tellEnd(it, ended));
      rules.owedEnds.cleanupEnded(task, end);
    }
    return rules
        .cleanups
        .ended(task, end)
        .map(id -> shown.stepped(new HistoryEntry(EntryKind.CLEANUP, entry.wall(), Bytes.utf8(id))))
        .map(it -> it.ended(end, bounds))
        .orElse(ended);
  }

  void tellEnd(Owner owner, TaskRecord child) {
    tell(owner, child, steps -> rules.outcomes.withEnd(steps, owner.step(), child));
  }

  /** Tells a child whether its parent has gone on from its failure, for retries of many tasks. */
  private void markHandled(TaskRow parent, History history, StepCommand command) {
    rules
        .children
        .judgedBy(history, command)
        .flatMap(tasks::find)
        .filter(it -> rules.children.parentOf(it).equals(Optional.of(parent.id())))
        .ifPresent(child ->
            tasks.replaceKept(
                child,
                command.isNote()
                    ? child.with(child.record().history().without(EntryKind.HANDLED))
                    : rules.children.handled(child, parent.id())));
  }

  /** Lets the parent of a failed task that runs again wait for its new end. */
  public void reopened(TaskRow task) {
    task.ties()
        .owner()
        .ifPresent(it ->
            tell(
                it,
                task.record(),
                history -> history.plus(Outcomes.failure(it.step(), entry.wall(), ""))));
    task.ties().owner().ifPresent(rules.childOrders::reopened);
  }

  /** Changes the history of a parent, unless its handler has acted on a failure of the child. */
  private void tell(Owner owner, TaskRecord child, UnaryOperator<History> change) {
    Predicate<TaskRow> hasStarted =
        parent ->
            parent
                .record()
                .history()
                .find(EntryKind.START.entry(owner.step()))
                .filter(it -> Started.Child.of(it).id().equals(child.id()))
                .isPresent();
    entry.workOn(owner.parent());
    tasks
        .find(owner.parent())
        .filter(hasStarted)
        .filter(it -> !it.record().history().has(EntryKind.FAILED.entry(owner.step())))
        .filter(it -> !rules.stops.hasSettledOn(it.record().history(), owner.step()))
        .ifPresent(it -> tasks.replace(it, informed(it, change, child)));
    entry.workOn(child.id());
  }

  private TaskRow informed(TaskRow parent, UnaryOperator<History> change, TaskRecord child) {
    TaskRow next = parent.informed(change, entry.stamp());
    boolean mayBeResult =
        child.history().has(EntryKind.PROXY_OF)
            || (entry.has(Behaviour.RESULTS_OF_ALL_CHILDREN)
                && child.end().filter(it -> !Cleanups.isStop(it)).isPresent());
    return parent.record().award().isEmpty() && mayBeResult
        ? next.with(rules.lateChildren.withResultsBeforeCancel(next.record().history()))
        : next;
  }

  // ---- marks

  /** Returns the task with a mark that its handler uses steps, unless its history shows that. */
  public TaskRow begun(TaskRow task) {
    return begun(task, StepCommand.Store.BEGUN);
  }

  TaskRow begun(TaskRow task, StepCommand.Store mark) {
    History history = task.record().history();
    return history.hasBegun()
        ? task
        : task.with(history.plus(new HistoryEntry(mark.name(), entry.wall(), mark.value())));
  }

  /** Returns a failed task as it runs again. A mark gives its steps their retries back. */
  public TaskRow retried(TaskRow task) {
    if (!entry.has(Behaviour.FRESH_RETRIES)) {
      return task;
    }
    History history =
        Unread.removedFrom(task.record().history())
            .without(EntryKind.DEADLOCK)
            .without(EntryKind.DECIDED)
            .without(EntryKind.DEFECT);
    boolean hasFailedSteps =
        history.entries().stream()
            .map(HistoryEntry::name)
            .anyMatch(it ->
                EntryKind.START.kindOfSubject(it) == EntryKind.RETRY
                    || EntryKind.UNSEEN.matches(it));
    HistoryEntry mark = new HistoryEntry(EntryKind.RETRIED, entry.wall(), Bytes.EMPTY);
    return task.with(hasFailedSteps ? history.without(EntryKind.RETRIED).plus(mark) : history);
  }

  /** Returns the id under which a handler knows its task. A clean-up has the stopped task's. */
  static String handlerId(String id, History history) {
    return history.find(EntryKind.CANCEL).map(it -> it.result().asUtf8()).orElse(id);
  }

  /** Returns a record that stores this seed, if the ledger has seeds. */
  public TaskRecord seeded(TaskRecord task, Seed seed) {
    return entry.has(Behaviour.SEEDS) ? task.with(seed) : task;
  }

  /** Returns a task's next record, with the first submission of the record before. */
  public TaskRecord following(TaskRecord before, TaskRecord next) {
    return entry.has(Behaviour.FIRST_SUBMISSION)
        ? next.withFirstSubmission(before.firstSubmittedAt())
        : next;
  }

  // ---- continuing as new

  /** Returns a task with a new payload, and with only those entries that are still needed. */
  public TaskRow continued(TaskRow task, Continuation next) {
    History last = warnedOfRefusals(task).record().history();
    History old = Arrivals.hasLaterSignal(last) ? rules.windows.withAll(task, last) : last;
    List<String> lastTaken =
        entry.has(Behaviour.REQUESTS) ? Signals.lastOf(old, next.lastTaken()) : next.lastTaken();
    List<HistoryEntry> kept = new ArrayList<>(SetAside.continued(old, bounds, entry.wall()));
    kept.addAll(
        QueuedSignals.left(
            old, lastTaken, entry.has(Behaviour.REQUESTS), rules.signals.idsInHistory()));
    attachments
        .chunksOf(task.id(), task.kind())
        .ifPresent(it -> it.continued(task.record().award().orElseThrow().token(), old));
    old.entries().stream().filter(Workflows::isKept).forEach(kept::add);
    kept.addAll(rules.stops.continued(task.record()));
    kept.addAll(rules.children.continued(task));
    History history = StartingSignals.continued(old, History.of(kept));
    rules.signals.keepLostIds(task, old, history);
    TaskRecord fresh =
        task.record()
            .waiting(TaskRecord.Award.State.SUSPENDED, Tries.NONE)
            .withData(next.payload(), rules.windows.fitted(task, old, history));
    TaskRow continued =
        task.with(seeded(following(task.record(), fresh), fresh.seed().continued()))
            .with(task.waits().overAt(entry.steady()))
            .continued();
    if (entry.has(Behaviour.CAREFUL_REPAIRS)) { // a repair removes the tags that a run has added
      continued = continued.with(task.spec().tags().settled());
    }
    // With its old rank, an endless workflow would come before every later task for ever.
    return entry.has(Behaviour.REQUEUE_ON_CONTINUE)
        ? continued.requeued(entry.steady())
        : continued;
  }

  private static boolean isKept(HistoryEntry step) {
    boolean isOfPredecessor =
        EntryKind.UNKEPT.kindOfSubject(step.name()) == EntryKind.AFTER
            || EntryKind.ENDED.kindOfSubject(step.name()) == EntryKind.AFTER;
    return isOfPredecessor || step.kind().has(Trait.OUTLIVES_RUNS);
  }
}
