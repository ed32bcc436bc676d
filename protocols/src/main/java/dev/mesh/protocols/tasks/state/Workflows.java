package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.history.QueuedSignals;
import dev.mesh.protocols.tasks.ledger.Continuation;
import dev.mesh.protocols.tasks.ledger.EntryKind;
import dev.mesh.protocols.tasks.ledger.EntryKind.Trait;
import dev.mesh.protocols.tasks.ledger.EntryNames;
import dev.mesh.protocols.tasks.ledger.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Serial;
import dev.mesh.protocols.tasks.ledger.Started;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.state.TaskRow.Owner;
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
final class Workflows {
  /** The longest id of a child. An id that the ledger derives from it stays below 250. */
  private static final int MAX_ID = 220;

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final TaskStore tasks;
  private final Belongings belongings;

  Workflows(
      WorkflowRules rules,
      CurrentEntry entry,
      LedgerBounds bounds,
      TaskStore tasks,
      Belongings belongings) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.tasks = tasks;
    this.belongings = belongings;
  }

  // ---- commands

  /** Returns a held task with its due timers and the entries of the commands. */
  TaskRow carryOut(TaskRow held, List<StepCommand> commands) {
    TaskRow task = held;
    if (entry.has(Behaviour.STREAMS)) {
      belongings.follow(task, task.record().award().orElseThrow().token(), commands);
    }
    String worker = task.record().award().orElseThrow().worker().peer().value();
    Steps steps = task.record().steps().withDueTimers(entry.stamp());
    boolean hasAdvanced = false;
    for (StepCommand command : commands) {
      hasAdvanced =
          hasAdvanced
              || (entry.has(Behaviour.PROGRESS_CLEARS_LOSSES) && isProgress(steps, command));
      if (entry.has(Behaviour.HANDLED_FAILURES)) {
        markHandled(task, steps, command);
      }
      steps = Notes.before(steps, command.entry());
      if (command instanceof StepCommand.Store it && it.isTag()) {
        task = task.with(it.addTo(task.spec().tags()));
      } else if (command instanceof StepCommand.Store it) {
        steps =
            Notes.stored(
                steps,
                new Step(it.name(), entry.wall(), it.isReply() ? Bytes.EMPTY : it.value(), worker));
      } else if (!steps.has(command.entry())) {
        steps = start(task, steps, command);
      }
    }
    TaskRecord record = task.record();
    return (hasAdvanced ? task.with(record.withoutLosses()) : task).with(steps);
  }

  /** A task that gets further is not what has killed its earlier workers. */
  private static boolean isProgress(Steps steps, StepCommand command) {
    return EntryKind.of(command.entry()).has(Trait.REPLAYED)
        && !EntryKind.UNSEEN.matches(command.entry())
        && !steps.has(command.entry());
  }

  private Steps start(TaskRow task, Steps steps, StepCommand command) {
    if (command instanceof StepCommand.StartTimer it) {
      Bytes timer = new Started.Timer(entry.steady() + it.millis(), it.note()).toBytes();
      return steps.plus(new Step(it.entry(), entry.wall(), timer));
    }
    String id = EntryNames.childId(task.id(), command.name());
    if (command instanceof StepCommand.RefuseChild it) {
      // A child from before a fresh start may have the id, and must not pass for this one.
      String unused = entry.has(Behaviour.TRUE_CHILD_IDS) ? tasks.freeId(id) : id;
      return refused(steps, it.name(), new Started.Child(unused, it.check(), true), it.why());
    }
    StepCommand.StartChild it = (StepCommand.StartChild) command;
    return rules
        .release02
        .withSubmitted(task, steps, it, id)
        .orElseGet(() -> submit(task, steps, it, tasks.freeId(id)));
  }

  private Steps submit(TaskRow parent, Steps steps, StepCommand.StartChild command, String id) {
    Started.Child child = new Started.Child(id, command.check(), command.isDetached());
    if (id.length() > MAX_ID) {
      return refused(
          steps,
          command.name(),
          child,
          "its id is too long; give its parent or itself a shorter name");
    }
    TaskContent content = withTagsOf(parent, withTenantOf(parent, command.content()));
    boolean hasKey = content.readQueueing().serial().isPresent();
    List<String> heldKeys =
        hasKey && !command.isDetached() ? rules.standIns.keysHeldFor(parent) : List.of();
    Optional<String> why =
        hasKey ? StandIns.refusal(content.readSpec(), heldKeys) : Optional.empty();
    why =
        why.or(
            () ->
                Optional.of(
                        "with those of its parent, it would have more than " + Tags.MAX + " tags")
                    .filter(any -> content.readTags().all().size() > Tags.MAX));
    if (why.isPresent()) {
      return refused(steps, command.name(), child, why.get());
    }
    TaskRow task =
        hasKey
            ? rules.standIns.start(content, new Serial.Caller(id, !command.isDetached(), heldKeys))
            : Siblings.newChild(entry, tasks, parent.id(), steps, id, content);
    why =
        tasks
            .unknownPredecessor(task)
            .map("it cannot wait for task '%s', which was not submitted before it"::formatted);
    if (why.isPresent()) {
      return refused(steps, command.name(), child, why.get());
    }
    tasks.accept(task.ownedBy(new Owner(parent.id(), command.name(), false)));
    String notification = id + ":" + Outcomes.NOTIFY_KIND;
    command
        .notification()
        .filter(any -> !tasks.isKnown(notification))
        .map(it -> TaskContent.of(it.readSpec().afterAny(id), it.payload(), it.readTrace()))
        .ifPresent(it -> tasks.accept(tasks.newTask(notification, it)));
    return started(steps, command.name(), child);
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

  Steps started(Steps steps, String name, Started.Child child) {
    return steps.with(new Step(EntryKind.START.entry(name), entry.wall(), child.toBytes()));
  }

  private Steps refused(Steps steps, String name, Started.Child child, String why) {
    String error = "task '%s' was not accepted: %s".formatted(child.id(), why);
    return started(steps, name, child).plus(Outcomes.failure(name, entry.wall(), error));
  }

  // ---- children

  /** Returns a waiting task with the history for its next run. */
  TaskRow woken(TaskRow task) {
    Steps steps = noted(task.record().steps());
    // The state that an earlier run has sent must not commit with the result of this run.
    steps = task.isHead() ? steps.without(EntryKind.NEXT_KEY_STATE) : steps;
    return task.with(rules.release02.withCaughtChildren(task.id(), steps).woken(entry.stamp()));
  }

  Steps noted(Steps steps) {
    return entry.has(Behaviour.NOTES) ? Notes.withWait(steps) : steps;
  }

  /** Tells the parent of a task, and passes a cancel on. Returns the record to keep. */
  TaskRecord ended(TaskRow task, End end) {
    Steps history = task.record().steps();
    TaskRecord shown =
        entry.has(Behaviour.UNTAKEN_SIGNALS) && history.hasSignals()
            ? task.with(Signals.withUntaken(history, entry.wall())).record()
            : task.record();
    TaskRecord ended = shown.ended(end, bounds);
    task.ties()
        .owner()
        .ifPresent(it -> tell(it, ended, steps -> rules.outcomes.withEnd(steps, it.step(), ended)));
    return rules
        .cleanups
        .ended(task, end)
        .map(id -> shown.stepped(new Step(EntryKind.CLEANUP, entry.wall(), Bytes.utf8(id))))
        .map(it -> it.ended(end, bounds))
        .orElse(ended);
  }

  /** Tells a child whether its parent has gone on from its failure, for retries of many tasks. */
  private void markHandled(TaskRow parent, Steps steps, StepCommand command) {
    rules
        .children
        .judgedBy(steps, command)
        .flatMap(tasks::find)
        .filter(it -> rules.children.parentOf(it).equals(Optional.of(parent.id())))
        .ifPresent(
            child ->
                tasks.replaceKept(
                    child,
                    command.isNote()
                        ? child.with(child.record().steps().without(EntryKind.HANDLED))
                        : rules.children.handled(child, parent.id())));
  }

  /** Lets the parent of a failed task that runs again wait for its new end. */
  void reopened(TaskRow task) {
    task.ties()
        .owner()
        .ifPresent(
            it ->
                tell(
                    it,
                    task.record(),
                    steps -> steps.plus(Outcomes.failure(it.step(), entry.wall(), ""))));
  }

  /** Changes the history of a parent, unless its handler has acted on a failure of the child. */
  private void tell(Owner owner, TaskRecord child, UnaryOperator<Steps> change) {
    Predicate<TaskRow> hasStarted =
        parent ->
            parent
                .record()
                .steps()
                .find(EntryKind.START.entry(owner.step()))
                .filter(it -> Started.Child.of(it).id().equals(child.id()))
                .isPresent();
    entry.workOn(owner.parent());
    tasks
        .find(owner.parent())
        .filter(hasStarted)
        .filter(it -> !it.record().steps().has(EntryKind.FAILED.entry(owner.step())))
        .ifPresent(it -> tasks.replace(it, informed(it, change, child)));
    entry.workOn(child.id());
  }

  private TaskRow informed(TaskRow parent, UnaryOperator<Steps> change, TaskRecord child) {
    TaskRow next = parent.informed(change, entry.stamp());
    return parent.record().award().isEmpty() && child.steps().has(EntryKind.PROXY_OF)
        ? next.with(StandIns.withResultsBeforeCancel(next.record().steps()))
        : next;
  }

  // ---- marks

  /** Returns the task with a mark that its handler uses steps, unless its history shows that. */
  TaskRow begun(TaskRow task) {
    Steps steps = task.record().steps();
    return steps.hasBegun()
        ? task
        : task.with(steps.plus(new Step(EntryKind.BEGUN, entry.wall(), Bytes.EMPTY)));
  }

  /** Returns a failed task as it runs again. A mark gives its steps their retries back. */
  TaskRow retried(TaskRow task) {
    if (!entry.has(Behaviour.FRESH_RETRIES)) {
      return task;
    }
    Steps steps = task.record().steps().without(EntryKind.UNTAKEN);
    boolean hasFailedSteps =
        steps.finished().stream()
            .map(Step::name)
            .anyMatch(
                it ->
                    EntryKind.START.kindOfSubject(it) == EntryKind.RETRY
                        || EntryKind.UNSEEN.matches(it));
    Step mark = new Step(EntryKind.RETRIED, entry.wall(), Bytes.EMPTY);
    return task.with(hasFailedSteps ? steps.without(EntryKind.RETRIED).plus(mark) : steps);
  }

  /** Returns the id under which a handler knows its task. A clean-up has the stopped task's. */
  static String handlerId(String id, Steps history) {
    return history.find(EntryKind.CANCEL).map(it -> it.result().asUtf8()).orElse(id);
  }

  // ---- continuing as new

  /** Returns a task with a new payload, and with only those entries that are still needed. */
  TaskRow continued(TaskRow task, Continuation next) {
    Steps old = task.record().steps();
    List<String> lastTaken =
        entry.has(Behaviour.REQUESTS) ? Signals.lastOf(old, next.lastTaken()) : next.lastTaken();
    List<Step> kept =
        new ArrayList<>(QueuedSignals.left(old, lastTaken, entry.has(Behaviour.REQUESTS)));
    belongings
        .chunksOf(task.id())
        .ifPresent(it -> it.continued(task.record().award().orElseThrow().token()));
    old.finished().stream().filter(Workflows::isKept).forEach(kept::add);
    kept.addAll(rules.children.continued(task));
    TaskRecord fresh =
        task.record()
            .waiting(TaskRecord.Award.State.SUSPENDED, Tries.NONE)
            .withData(next.payload(), Steps.of(kept));
    TaskRow continued = task.with(fresh).with(task.waits().overAt(entry.steady())).continued();
    // With its old rank, an endless workflow would come before every later task for ever.
    return entry.has(Behaviour.REQUEUE_ON_CONTINUE)
        ? continued.requeued(entry.steady())
        : continued;
  }

  private static boolean isKept(Step step) {
    boolean isOfPredecessor =
        EntryKind.UNKEPT.kindOfSubject(step.name()) == EntryKind.AFTER
            || EntryKind.ENDED.kindOfSubject(step.name()) == EntryKind.AFTER;
    return isOfPredecessor || step.kind().has(Trait.OUTLIVES_RUNS);
  }
}
