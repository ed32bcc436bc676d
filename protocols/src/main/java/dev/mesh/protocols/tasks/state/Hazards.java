package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.Repair.Action;
import dev.mesh.protocols.tasks.history.Compensations;
import dev.mesh.protocols.tasks.history.Cut;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.JsonTexts;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.history.Undos;
import dev.mesh.protocols.tasks.history.Unread;
import dev.mesh.protocols.tasks.history.WaitNote;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.state.Parents.Parent;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.EarlierTasks;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Says what a repair would leave wrong. An <i>objection</i> refuses the repair unless it is forced,
 * and a <i>warning</i> goes into its plan. {@link Audience} and {@link Leftovers} have the warnings
 * about other tasks. Changes nothing.
 */
final class Hazards {
  /** The steps in which libraries keep random ids. */
  private static final String DRAWN_ID = "mesh.uuid.";

  private final LedgerState state;
  private final TaskRecord task;
  private final Repair repair;
  private final Cut cut;
  private final Compensations compensations;
  private final Leftovers leftovers;
  private final Optional<ExactCut> exact;

  /** Looks at a cut of the task's history; a deletion cuts at the beginning. */
  Hazards(LedgerState state, TaskRecord task, Repair repair, Cut cut, Compensations compensations) {
    this.state = state;
    this.task = task;
    this.repair = repair;
    this.cut = cut;
    this.compensations = compensations;
    this.leftovers = new Leftovers(state);
    this.exact =
        Optional.of(new ExactCut(task, cut)).filter(any -> ExactCut.appliesTo(state, task));
  }

  /** Returns the objections, each as the rest of a sentence about the task. */
  List<String> objections() {
    return present(
        undoneByCleanup(),
        undoneInHistory(),
        exact.flatMap(ExactCut::objection),
        openParent().or(this::exactAncestor));
  }

  List<String> warnings() {
    return switch (repair.action()) {
      case RERUN ->
          Stream.of(
                  ofCut(),
                  present(workingStep(), sameId(), detachedChild(), leftovers.below(task, cut)),
                  takenIds(),
                  Audience.ofRerun(state, task))
              .flatMap(List::stream)
              .toList();
      case COPY -> Stream.of(ofCut(), ofCopy()).flatMap(List::stream).toList();
      case DELETE ->
          present(
              leftovers.below(task, cut),
              leftovers.ofCleanup(task),
              leftovers.ofFailure(task),
              openChild(),
              untakenSignals());
      case DROP_SIGNAL, REDELIVER, TERMINATE, SUPPLY, SUPPLY_FAILURE -> List.of();
    };
  }

  @SafeVarargs
  private static List<String> present(Optional<String>... texts) {
    List<String> all = new ArrayList<>();
    for (Optional<String> text : texts) {
      text.ifPresent(all::add);
    }
    return all;
  }

  // ---- objections

  private Optional<String> undoneByCleanup() {
    return Optional.of(RepairPlanner.CLEANED_UP)
        .filter(any -> !repair.entry().isEmpty() && task.history().has(EntryKind.CLEANUP));
  }

  private Optional<String> undoneInHistory() {
    return compensations
        .undoing(cut)
        .filter(any -> !task.history().has(EntryKind.CANCEL)) // a clean-up always gets its cancel
        .map(it ->
            "has compensated with '%s', which may have undone work from before '%s'; run it again from the beginning"
                .formatted(it, repair.entry()));
  }

  /** The parent of an open or a failed task gets its new end, unless it has gone on. */
  private Optional<String> openParent() {
    boolean tellsParent = task.isOpen() || task.isFailedOrStuck();
    return Parents.of(state, task.id())
        .filter(it -> repair.action() == Action.RERUN && it.task().isOpen())
        .filter(tellsParent ? Parent::hasHandledFailure : Parent::hasOutcome)
        .map(it ->
            "has given its outcome to the open task '%s', which would go on with the old one; run %s"
                .formatted(it.task().id(), it.startOfRerun()));
  }

  private Optional<String> exactAncestor() {
    return repair.action() == Action.RERUN
            && state.has(Behaviour.ENDINGS)
            && (task.isOpen() || task.isFailedOrStuck())
            && exact.filter(it -> it.isInEnding() || it.resumesUndo(state)).isEmpty()
        ? RetryRefusals.byAncestors(state, task.id())
        : Optional.empty();
  }

  // ---- warnings about the history

  private List<String> ofCut() {
    return present(
        compensations
            .suspect(cut)
            .map(it ->
                "if '%s' has undone work from before '%s', that work stays undone; then run the task again from the beginning"
                    .formatted(it, repair.entry())),
        leftovers.ofCompensation(task, compensations, cut),
        checkpoint(),
        leftovers.ofCleanup(task),
        repeatedCleanup(),
        reply());
  }

  private Optional<String> checkpoint() {
    return task.history().find(EntryKind.CHECKPOINTS).stream()
        .flatMap(it -> JsonTexts.read(it.result()).keySet().stream())
        .filter(it -> !it.isEmpty() && !task.history().has(it))
        .filter(it -> !cut.history().has(EntryKind.FAILED.entry(it)))
        .findFirst()
        .map(it ->
            "step '%s' has done a part of its work, and starts again without its checkpoint; undo that part by hand, too%s"
                .formatted(
                    it, staysFailed(it) ? "" : ", or retry the task, which resumes the step"));
  }

  private boolean staysFailed(String step) {
    return state.has(Behaviour.TRUE_ADVICE) && task.history().has(EntryKind.FAILED.entry(step));
  }

  /** Names the children whose own ids their replacements need. */
  private List<String> takenIds() {
    return task.history().entries().stream()
        .skip(cut.position())
        .filter(it ->
            exact.isPresent()
                && state.has(Behaviour.TRUE_ADVICE)
                && Started.Child.isStoredIn(it)
                && !task.history().has(EntryKind.REFUSED.entry(Started.nameOf(it))))
        .limit(RepairPlanner.MAX_NAMED)
        .flatMap(it -> state.kept.findWhole(Started.Child.of(it).id()).stream())
        .filter(it -> !Leftovers.lacksChild(state, it))
        .flatMap(it -> it.content().readQueueing().called().stream())
        .flatMap(it -> it.queueing().ownId().stream())
        .map(it ->
            "a new child cannot get the id '%s' while the earlier child is kept; delete that task first"
                .formatted(it.id()))
        .toList();
  }

  private Optional<String> workingStep() {
    return task.history().find(EntryKind.NOTE).filter(any -> task.isOpen()).stream()
        .flatMap(it -> WaitNote.fromBytes(it.result()).working().stream())
        .filter(it -> !task.history().has(it))
        .findFirst()
        .map(
            "step '%s' has begun and has no result yet, so it may have its effect twice; undo it by hand, too, or wait for its end"
                ::formatted);
  }

  private Optional<String> sameId() {
    boolean isUndone =
        compensations.repeatsUndoneWork(cut) || task.history().has(EntryKind.CLEANUP);
    return Optional.of(
            "undone steps run again under the same task id, so a system that recognizes repetitions by that id ignores them; in that case, run a copy from the beginning instead")
        .filter(any -> isUndone && cut.again().stream().noneMatch(it -> it.startsWith(DRAWN_ID)));
  }

  private Optional<String> untakenSignals() {
    return Optional.of(Unread.of(task.history()).count())
        .filter(it -> it > 0)
        .map(
            "the task has not taken %s of its signals, and these are lost; to keep them, drop only a signal that it cannot handle, and retry it"
                ::formatted);
  }

  private Optional<String> openChild() {
    return cut.children(task.history()).values().stream()
        .map(Started.Child::id)
        .filter(it -> state.findBrief(it).filter(row -> row.record().isOpen()).isPresent())
        .findFirst()
        .map("children such as '%s' go on; cancel them if their work is not wanted"::formatted);
  }

  private Optional<String> repeatedCleanup() {
    return Optional.of(
            "the task is a clean-up, so it repeats compensations, and no longer knows of work that is cut off; to finish a failed clean-up, retry it")
        .filter(any -> task.isCleanup() && !cut.again().isEmpty());
  }

  private Optional<String> reply() {
    return cut.again().stream()
        .filter(it -> EntryKind.REPLY.matches(it) || EntryKind.REJECTED.matches(it))
        .findFirst()
        .map(it ->
            "callers may have the earlier replies, such as that to '%s'; tell them if the replies change"
                .formatted(EntryKind.of(it).subjectOf(it)));
  }

  private Optional<String> detachedChild() {
    return cut.children(task.history()).entrySet().stream()
        .filter(it -> it.getValue().isDetached() && !compensations.isMarked(it.getKey()))
        .filter(it -> !task.history().hasOutcome(it.getKey()))
        .map(it -> it.getValue().id())
        .findFirst()
        .map(
            "detached children such as '%s' go on beside the new ones; cancel them if their work must not happen twice"
                ::formatted);
  }

  // ---- warnings about a copy

  private List<String> ofCopy() {
    boolean shares =
        exact.isPresent()
            ? !Undos.pending(cut.history()).isEmpty()
            : compensations.hasWorkBefore(cut);
    boolean mayGoOn = task.isOpen() || task.isFailedOrStuck();
    String id = task.id();
    return present(
        Audience.ofPredecessors(state, task),
        Optional.of(
                (repair.isForced()
                        ? "a cancel or a failure of the copy can undo the work of task '%s' from before '%s'"
                        : exact.isPresent()
                            ? "the work from before '%2$s' belongs to task '%1$s', so the copy gets stuck instead of running any undo; then terminate it"
                            : "the work from before '%2$s' belongs to task '%1$s', so the copy gets no clean-up; it can still undo that work, unless it compensates for a failed call inside uncancellable at a worker of 0.5 or later, which stops it")
                    .formatted(id, repair.entry()))
            .filter(any -> shares),
        Optional.of(
                "task '%s' can still do the same work as the copy%s; to end it without a clean-up, %s"
                    .formatted(
                        id,
                        shares ? ", or undo work that the copy rests on" : "",
                        state.has(Behaviour.ENDINGS) && Terminations.canEnd(task)
                            ? "terminate it"
                            : "let it fail and delete it"))
            .filter(any -> mayGoOn && task.history().hasBegun()),
        Optional.of(
                "no parent, successor or URL that waits for task '%s' hears of the copy; to reach them, run the task itself again"
                    .formatted(id))
            .filter(any -> isAwaited()),
        Optional.of(
                "task '%s' is an earlier run, and a later one may have repeated or undone its work"
                    .formatted(id))
            .filter(any -> EarlierTasks.isEarlier(task)));
  }

  private boolean isAwaited() {
    return Parents.of(state, task.id()).isPresent()
        || state.findBrief(task.id()).filter(TaskRow::isWatched).isPresent()
        || task.history().has(EntryKind.SUCCESSORS)
        || state.followers.notificationOf(task).isPresent();
  }
}
