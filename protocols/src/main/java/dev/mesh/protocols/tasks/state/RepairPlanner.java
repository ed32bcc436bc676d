package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.Repair.Action;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.history.Compensations;
import dev.mesh.protocols.tasks.history.Cut;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.history.Undos;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.spec.IdHash;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import dev.mesh.protocols.tasks.workflows.EarlierTasks;
import dev.mesh.protocols.tasks.workflows.Followers;
import dev.mesh.protocols.tasks.workflows.Outcomes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides whether a repair is possible, and what it would do. Changes nothing; {@link Repairs}
 * carries a plan out.
 */
public final class RepairPlanner {
  /**
   * The longest id that the ledger gives to a copy, which leaves room for the ids of its children.
   */
  private static final int MAX_COPY_ID = 220;

  /** The children that one repair cancels may be so many lots of work. */
  private static final int MAX_LOTS = 2;

  /** The most calls or children that get a warning each. */
  static final int MAX_NAMED = 10;

  /** The entries that no copy gets. Only the original passes its untaken signals on. */
  private static final List<EntryKind> OF_ORIGINAL =
      List.of(EntryKind.COPIED_TO, EntryKind.COPY_OF, EntryKind.NEXT_TASK, EntryKind.NEXT_PAYLOAD);

  static final String CLEANED_UP =
      "was cancelled, and its clean-up may have undone its steps; run it again from the beginning";

  /** Says why a repair is not possible. */
  public static final class Refusal extends Exception {
    private final Reason reason;

    private Refusal(Reason reason, String message) {
      super(message, null, false, false);
      this.reason = reason;
    }

    public Reason reason() {
      return reason;
    }
  }

  /**
   * A possible repair.
   *
   * @param cut the history with which the task or its copy goes on, and the open children to cancel
   * @param failed the failed children that are cut off, and that a retry of many must leave out
   * @param compensating the open children that are cut off, and that the next run waits for
   */
  public record Planned(RepairPlan plan, Cut cut, List<String> failed, List<String> compensating) {}

  private final LedgerState state;
  private final String id;
  private final Repair repair;
  private final List<String> warnings = new ArrayList<>();
  private final List<String> skips = new ArrayList<>();
  private final List<String> failed = new ArrayList<>();
  private final List<String> compensating = new ArrayList<>();

  private RepairPlanner(LedgerState state, String id, Repair repair) {
    this.state = state;
    this.id = id;
    this.repair = repair;
  }

  public static Planned plan(LedgerState state, String id, Repair repair) throws Refusal {
    RepairPlanner planner = new RepairPlanner(state, id, repair);
    Planned planned = planner.plan();
    planner.require(
        repair.check() == 0 || repair.check() == planned.plan().check(),
        "has changed since the preview; look at a new preview, and pause its kind if it keeps changing");
    return planned;
  }

  private Planned plan() throws Refusal {
    Optional<TaskRecord> task = state.kept.findWhole(id).map(state.attachments.backlogs()::whole);
    if (!state.isKnown(id)) {
      throw new Refusal(Reason.NOT_FOUND, "there is no task '" + id + "'");
    } else if (repair.action() == Action.DELETE) {

      requireNo(state.kept.obstacleToDelete(id));
      if (task.isPresent() && isCareful()) {
        History history = task.get().history();
        Cut all = Cut.to(history);
        Compensations compensations = compensationsOf(task.get());
        warnings.addAll(new Hazards(state, task.get(), repair, all, compensations).warnings());
        sortOutChildren(all.children(history), compensations);
      }
      return planned(task, id, Cut.to(History.NONE), "");
    } else if (task.isEmpty()) {
      throw new Refusal(
          Reason.GONE, "task '" + id + "' has ended and is no longer kept (mesh.tasks.retention)");
    }
    require(
        !task.get().isOpen() || !task.get().history().has(EntryKind.TERMINATED),
        "is being terminated; wait for its end");
    if (repair.action().isWayOut()) {
      require(
          state.has(Behaviour.ENDINGS),
          "is in a ledger that has yet to reach level 4; try again in a moment");
      return repair.action().isSupply() ? supply(task.get()) : terminate(task.get());
    }
    if (repair.action() != Action.DROP_SIGNAL && repair.action() != Action.REDELIVER) {
      return rerun(task.get());
    }
    require(
        task.get().isOpen() || task.get().isFailedOrStuck() || repair.action() == Action.REDELIVER,
        "has ended, so no signal waits for it");
    SignalRepair signal =
        SignalRepair.of(state, task.get(), repair).orElseThrow(() -> unknownEntry("signal"));
    requireNo(signal.obstacle().map(it -> "task '%s' %s".formatted(id, it)));
    return planned(task, signal.receiver(), Cut.to(History.NONE), signal.identity());
  }

  private Planned terminate(TaskRecord task) throws Refusal {
    require(
        Terminations.canEnd(task),
        state
                .findBrief(Cleanups.idFor(id))
                .filter(it -> Terminations.canEnd(it.record()))
                .isPresent()
            ? "has ended; to end its clean-up, terminate '%s'".formatted(Cleanups.idFor(id))
            : "has ended and is not stuck, so there is nothing to terminate");
    requireNo(
        ChildProxies.childOf(task)
            .map(it -> "task '%s' only stands in for a child; terminate '%s'".formatted(id, it)));
    Terminations.Effects effects = new Terminations(state).effectsOn(state.find(id).orElseThrow());
    skips.addAll(effects.skips());
    warnings.addAll(effects.warnings());
    if (!effects.isWhole()) {
      warnings.add(
          "further descendants end, too, which this plan does not list; each keeps its own skipped undos");
    }
    return planned(
        Optional.of(task), id, Cut.to(History.NONE).with(History.NONE, effects.descendants()), "");
  }

  private Planned supply(TaskRecord task) throws Refusal {
    require(
        task.isOpen() || task.isFailedOrStuck(),
        "has ended, so it needs no outcome; run it again instead");
    require(
        task.history().isExact(),
        "has no exact history, so its handler would not read a supplied outcome; retry it, or run it again from a step");
    require(
        !task.isHeld(),
        "is running, and may still get the true outcome; wait until it is stuck or waits");
    require(
        !state.findBrief(id).orElseThrow().hasPassed(),
        "has passed its key on; submit a new task for the key");
    requireNo(RetryRefusals.of(state, id));
    Supply supply = new Supply(task.history(), repair);
    if (!supply.isKnown()) {
      throw new Refusal(
          Reason.INVALID,
          "task '%s' has no begun step or child '%s'; name one from its history%s"
              .formatted(
                  id,
                  repair.entry(),
                  supply.openStep().map(", such as '%s'"::formatted).orElse("")));
    }
    requireNo(supply.obstacle().map(it -> "task '%s' %s".formatted(id, it)));
    int failure = task.history().positionOf(EntryKind.FAILED.entry(supply.call()));
    if (failure >= Undos.startOfCurrent(task.history()) && state.has(Behaviour.TRUE_ADVICE)) {
      warnings.add(
          "the undo has gone on from a failure of '%s', and gets that failure again; if the undo throws it, the task gets stuck again"
              .formatted(supply.call()));
    } else if (failure >= 0) {
      warnings.add(
          "the handler has gone on from a failure of '%s', and gets that failure again; the supplied outcome only lets the task run its undos and end"
              .formatted(supply.call()));
    }
    return planned(
        Optional.of(task), id, Cut.to(task.history()), LargeValue.of(repair.value()).sha256());
  }

  private boolean isCareful() {
    return state.has(Behaviour.CAREFUL_REPAIRS);
  }

  private void require(boolean holds, String otherwise) throws Refusal {
    if (!holds) {
      throw new Refusal(Reason.CONFLICT, "task '" + id + "' " + otherwise);
    }
  }

  private static void requireNo(Optional<String> obstacle) throws Refusal {
    if (obstacle.isPresent()) {
      throw new Refusal(Reason.CONFLICT, obstacle.get());
    }
  }

  private Refusal unknownEntry(String what) {
    return new Refusal(
        Reason.INVALID,
        "task '"
            + id
            + "' has no "
            + what
            + " '"
            + repair.entry()
            + "'; name one from its history");
  }

  private Planned rerun(TaskRecord task) throws Refusal {
    TaskSpec spec = task.content().readSpec();
    Optional<TaskRow> row = state.findBrief(id);
    boolean isCopy = repair.action() == Action.COPY;
    require(
        spec.queueing().called().isEmpty(),
        "only stands in for a child with a key; run its parent again from that child");
    require(
        spec.serial().isEmpty() || (!isCopy && row.filter(it -> !it.hasPassed()).isPresent()),
        "rests on a state of its key that other tasks may have changed; submit a new task for the key");
    require(
        spec.deadline() > state.entry.wall() || resumesUndo(task),
        "is past its deadline; submit a new task");
    require(
        row.isPresent() ? !task.content().isPayloadUnknown() : canRunAgain(task),
        "is kept without its payload or a part of its history; submit a new task");
    require(
        isCopy || !EarlierTasks.isEarlier(task),
        "is only the record of an earlier run; repair the task that has its id now, or make a copy");
    require(
        isCareful() || repair.entry().isEmpty() || !task.history().has(EntryKind.CLEANUP),
        CLEANED_UP);
    Cut cut =
        Cut.at(task.history(), repair.entry())
            .orElseThrow(() -> unknownEntry("finished step, child, timer or taken signal"));
    if (state.has(Behaviour.EXACT_KINDS) && task.history().has(EntryNames.EXACT)) {
      cut = cut.ofExactHistory();
    }
    History history = isCareful() ? checked(task, cut) : cut.history();
    if (isCopy || row.isEmpty()) {
      require(
          spec.after().isEmpty() || task.award().isPresent(),
          "has never run, and lacks the results of its predecessors; submit a new task");
      history = withoutOpenChildren(history);
    }
    if (isCopy) {
      return planned(Optional.of(task), idOfCopy(), cut.with(history, List.of()), "");
    } else if (row.isEmpty()) {
      requireNo(state.kept.obstacleToDelete(id));
    }
    return planned(Optional.of(task), id, cut.with(history, openAmong(cut.orphans())), "");
  }

  private boolean resumesUndo(TaskRecord task) {
    return Cut.at(task.history(), repair.entry())
        .filter(it -> new ExactCut(task, it).resumesUndo(state))
        .isPresent();
  }

  /** Weighs the {@link Hazards} of a cut, and returns the history with which the task goes on. */
  private History checked(TaskRecord task, Cut cut) throws Refusal {
    Compensations compensations = compensationsOf(task);
    Hazards hazards = new Hazards(state, task, repair, cut, compensations);
    for (String objection : hazards.objections()) {
      require(repair.isForced(), objection + ", or force this repair if you know better");
      warnings.add("the repair is forced, although task '%s' %s".formatted(id, objection));
    }
    warnings.addAll(hazards.warnings());
    if (ExactCut.appliesTo(state, task)) {
      return checked(new ExactCut(task, cut), compensations);
    }
    // The next run publishes its state again, if it has one at that point.
    History history = compensations.withMarksOf(cut).without(EntryKind.STATE);
    if (repair.action() == Action.RERUN) {
      sortOutChildren(cut.children(task.history()), compensations);
      return history;
    }
    return copied(history, compensations.hasWorkBefore(cut));
  }

  private History checked(ExactCut exact, Compensations none) throws Refusal {
    History history = exact.history(state).without(EntryKind.STATE);
    if (repair.action() == Action.COPY) {
      require(
          !exact.isInEnding() && !exact.isInUndos(),
          "undoes its work at that point, which no copy may do; copy it from an earlier call");
      return copied(history, !Undos.pending(history).isEmpty());
    }
    if (exact.resumesUndo(state)) {
      warnings.addAll(
          exact.cut().again().stream()
              .filter(Cut::isWork)
              .limit(MAX_NAMED)
              .map(
                  "'%s' runs again, and may have its effect twice; take back by hand what its first run has left"
                      ::formatted)
              .toList());
    }
    skips.addAll(exact.skips());
    if (!skips.isEmpty()) {
      warnings.add(
          "the effects of calls such as '%s' stay, and their undos never run; undo them by hand"
              .formatted(skips.get(0)));
    }
    if (state.has(Behaviour.TRUE_ADVICE)) {
      exact.openChildren().stream()
          .limit(MAX_NAMED)
          .map(
              "the undo of '%s' never runs; if that child completes despite its cancel, or is a job that has begun, undo its effect by hand"
                  ::formatted)
          .forEach(warnings::add);
    }
    sortOutChildren(exact.cut().children(exact.task().history()), none);
    return history;
  }

  private History copied(History history, boolean sharesWork) {
    History own = Followers.withoutMarks(history);
    for (EntryKind kind : OF_ORIGINAL) {
      own = own.without(kind);
    }
    return sharesWork && !repair.isForced()
        ? own.plus(new HistoryEntry(EntryKind.COPY_OF, state.entry.wall(), Bytes.utf8(id)))
        : own;
  }

  /** Finds none in an exact history, which names its undos. */
  private Compensations compensationsOf(TaskRecord task) {
    return new Compensations(
        ExactCut.appliesTo(state, task) ? History.NONE : task.history(),
        task.end().filter(it -> it.status() == TaskRecord.Status.COMPLETED).isPresent());
  }

  private void sortOutChildren(Map<String, Started.Child> children, Compensations compensations)
      throws Refusal {
    long work = 0;
    for (Map.Entry<String, Started.Child> it : children.entrySet()) {
      TaskRow child =
          state.findBrief(it.getValue().id()).filter(row -> row.isChildOf(id)).orElse(null);
      if (child != null && child.record().isStuck()) {
        throw new Refusal(
            Reason.CONFLICT,
            "task '%s' has the stuck child '%s'; %s that child first"
                .formatted(id, child.id(), Leftovers.waysOut(state, child.id())));
      }
      boolean hasFailed = child != null && child.record().isFailedOrStuck();
      if (hasFailed || (child != null && compensations.isMarked(it.getKey()))) {
        work += child.weight();
        if (work > MAX_LOTS * state.bounds.lotBytes()) {
          warnings.add(
              "from '%s' on, no run waits for compensating children, and a retry of all tasks includes failed ones; delete those"
                  .formatted(child.id()));
          return;
        }
        (hasFailed ? failed : compensating).add(child.id());
      }
    }
  }

  private boolean canRunAgain(TaskRecord ended) {
    return state.ended.archive().findBrief(id).isPresent()
        ? ended.history().sharedBytes() == 0
        : state.kept.isWhole(ended)
            && ended.content().hasPayload()
            && !ended.content().hasPredecessors();
  }

  /**
   * The end of an earlier child reaches no copy and no ended task, so the handler must not wait for
   * it.
   */
  private History withoutOpenChildren(History history) throws Refusal {
    History all = history;
    for (HistoryEntry step : history.entries()) {
      Optional<Started.Child> child = Cut.openChild(history, step);
      if (child.isPresent()) {
        String name = Started.nameOf(step);
        require(
            child.get().isDetached(),
            "has no outcome of its earlier '" + name + "'; run it again from that child");
        all =
            all.plus(
                Outcomes.failure(
                    name,
                    state.entry.wall(),
                    "task '"
                        + child.get().id()
                        + "' was started before an operator ran its parent again"));
      }
    }
    return all;
  }

  private String idOfCopy() throws Refusal {
    String copy = repair.copy().isEmpty() ? id + ":copy" : repair.copy();
    for (int number = 2;
        repair.copy().isEmpty() && state.isKnown(copy) && number <= state.bounds.lot();
        number++) {
      copy = id + ":copy." + number;
    }
    require(
        !state.isKnown(copy),
        "cannot be copied to '" + copy + "', which is in use; choose another id");
    require(
        state.entry.ledger().keeps(copy) && copy.length() <= MAX_COPY_ID,
        "cannot be copied to '"
            + copy
            + "'; choose a short id in its own ledger, such as '"
            + id
            + ":2'");
    return copy;
  }

  private List<String> openAmong(List<String> children) throws Refusal {
    List<String> open = new ArrayList<>();
    long work = 0;
    for (String child : children) {
      Optional<TaskRow> row =
          state.findBrief(child).filter(it -> it.record().isOpen() && it.isChildOf(id));
      row.ifPresent(any -> open.add(child));
      work += row.map(TaskRow::weight).orElse(0);
      require(
          work <= MAX_LOTS * state.bounds.lotBytes(),
          "has too many open children from there on ("
              + children.size()
              + "); wait until most have ended, or cancel the task and run it again from the beginning");
    }
    return open;
  }

  private Planned planned(Optional<TaskRecord> task, String target, Cut cut, String detail) {
    String all =
        String.join(
            " ",
            "" + task.map(TaskRecord::order).orElse(-1L),
            repair.action().name(),
            repair.entry(),
            target,
            detail,
            String.join(" ", cut.again()) + String.join("", warnings) + String.join(" ", skips));
    List<String> again = cut.again().stream().limit(RepairPlan.MAX_LISTED).toList();
    List<String> cancels = cut.orphans().stream().limit(RepairPlan.MAX_LISTED).toList();
    List<String> skipped = skips.stream().limit(RepairPlan.MAX_LISTED).toList();
    int unlisted =
        skips.size()
            - skipped.size()
            + cut.again().size()
            - again.size()
            + cut.orphans().size()
            - cancels.size();
    boolean stopsRun = target.equals(id) && task.filter(TaskRecord::isHeld).isPresent();
    return new Planned(
        new RepairPlan(
            target,
            again,
            cancels,
            unlisted,
            stopsRun,
            IdHash.of(all).low() | 1,
            warnings,
            skipped),
        cut,
        failed,
        compensating);
  }
}
