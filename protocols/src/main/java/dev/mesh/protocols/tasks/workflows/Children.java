package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.Cut;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.RoundRobinJobs;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskRow.Owner;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The children of a task that is stopped or starts afresh. The children of a stopped task go to an
 * heir, which is its clean-up, and the leader cancels the attached ones as a chore.
 *
 * <p>A history names the children of the present run. Those of earlier runs are rows. A stopped
 * parent leaves an estate, which later entries hand over in lots. Any change to a child first
 * {@link #settled settles} that child, so no rule sees it between its two owners.
 */
public final class Children {
  /** The most children of one estate in a turn. */
  private static final int TURN = 64;

  /**
   * What an ended task has left.
   *
   * @param heir gets the children; empty if the task was not stopped, so that they just go on
   * @param last the id of the last child that a turn has settled
   */
  private record Estate(Optional<String> heir, String last) {
    Bytes toBytes() {
      return new BinaryWriter(64).optionalText(heir).text(last).done();
    }

    static Estate fromBytes(Bytes bytes) {
      BinaryReader in = new BinaryReader(bytes);
      return new Estate(in.optionalText(), in.text());
    }
  }

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final BufferedRows rows;
  private final TaskStore tasks;
  private final RoundRobinJobs estates;

  /** False if no child has a row, which spares each child a read when it ends. */
  private boolean mayHaveRows;

  Children(
      WorkflowRules rules,
      CurrentEntry entry,
      LedgerBounds bounds,
      BufferedRows rows,
      TaskStore tasks) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.rows = rows;
    this.tasks = tasks;
    this.estates = new RoundRobinJobs(rows, Table.ESTATES);
    this.mayHaveRows = !rows.first(Table.CHILDREN.key(), 1).isEmpty();
  }

  private static Key childrenOf(String parent) {
    return Table.CHILDREN.key().plus(parent);
  }

  /** Returns the children in a history that may not have completed. */
  List<Started.Child> named(TaskRow parent) {
    History history = parent.record().history();
    List<Started.Child> children = new ArrayList<>();
    for (HistoryEntry step : history.entries()) {
      if (EntryKind.EARLIER.matches(step.name())) {
        children.add(new Started.Child(EntryKind.EARLIER.subjectOf(step.name()), "", false));
      } else if (Started.Child.isStoredIn(step) && !history.has(Started.nameOf(step))) {
        Started.Child child = Started.Child.of(step);
        // An end without a result is in the history, too. Such a child may be gone, or run again.
        if (!history.has(EntryKind.ENDED.entry(Started.nameOf(step)))
            || isChildOf(parent, child.id())) {
          children.add(child);
        }
      }
    }
    return children;
  }

  /**
   * Returns the attached children of all runs that are open, have failed, or may have a clean-up.
   */
  public List<String> unfinished(TaskRow parent) {
    History history = parent.record().history();
    List<String> ids = new ArrayList<>();
    Cut.to(history).children(history).values().stream()
        .filter(it -> !it.isDetached())
        .forEach(it -> ids.add(it.id()));
    if (hasRows(parent)) {
      Key all = childrenOf(parent.id());
      rows.forEach(all, (key, row) -> ids.add(key.endingAfter(all, 0)));
    }
    return ids.stream()
        .filter(id ->
            tasks
                .findBrief(id)
                .map(it -> parentOf(it).equals(Optional.of(parent.id())))
                .orElse(true))
        .toList();
  }

  /** Another task may have got the id of a child that the ledger has forgotten. */
  boolean isChildOf(TaskRow parent, String id) {
    return tasks.findBrief(id).filter(it -> it.isChildOf(parent.id())).isPresent();
  }

  private void addRow(String parent, Started.Child child) {
    Key key = childrenOf(parent).endingIn(child.id());
    rows.put(key, new BinaryWriter(1).flag(child.isDetached()).done());
    mayHaveRows = true;
  }

  // ---- the parent

  /** Keeps the attached children of a task that starts afresh. Returns entries for its history. */
  List<HistoryEntry> continued(TaskRow parent) {
    if (!entry.has(Behaviour.WORK_IN_LOTS)) {
      return rules.release03.earlierChildren(parent);
    }
    named(parent).stream().filter(it -> !it.isDetached()).forEach(it -> addRow(parent.id(), it));
    return List.of();
  }

  /** Begins to hand the children of a stopped task over. */
  void stopped(TaskRow parent, String heir) {
    Consumer<Started.Child> handOver =
        child ->
            tasks
                .find(child.id())
                .ifPresent(it -> handOver(it, parent.id(), heir, child.isDetached()));
    if (!entry.has(Behaviour.WORK_IN_LOTS)) {
      rules.release03.childrenOf(parent).forEach(handOver);
      return;
    }
    Release02.awaitedChild(parent).forEach(handOver);
    List<Started.Child> named = named(parent);
    named.forEach(it -> addRow(parent.id(), it));
    if (!named.isEmpty() || hasRows(parent)) {
      estates.put(parent.id(), new Estate(Optional.of(heir), "").toBytes());
    }
  }

  private boolean hasRows(TaskRow parent) {
    return mayHaveRows
        && parent.ties().isContinued()
        && !rows.first(childrenOf(parent.id()), 1).isEmpty();
  }

  /** Lets go of the parent and the children of a task that is gone for good. */
  public void forget(TaskRow task) {
    if (mayHaveRows) {
      task.ties()
          .owner()
          .map(it -> childrenOf(it.parent()).endingIn(task.id()))
          .filter(key -> rows.get(key).isPresent())
          .ifPresent(rows::delete);
      if (task.ties().isContinued() && !hasEstate(task.id()) && hasRows(task)) {
        estates.put(task.id(), new Estate(Optional.empty(), "").toBytes());
      }
    }
  }

  public boolean hasEstate(String parent) {
    return estates.get(parent).isPresent();
  }

  // ---- the child

  /** Returns the task that gets the end of a child, also if the child is not settled yet. */
  public Optional<String> parentOf(TaskRow child) {
    return child.ties().owner().map(it -> heirOf(it.parent()).orElse(it.parent()));
  }

  /** Returns the task whose clean-up must wait for a settled child; empty for a detached child. */
  Optional<String> attachedTo(TaskRow child) {
    Optional<Owner> owner = child.ties().owner();
    Optional<TaskRow> parent = owner.flatMap(it -> tasks.find(it.parent()));
    if (parent.isEmpty()) {
      return Optional.empty();
    }
    String id = parent.get().id();
    History history = parent.get().record().history();
    boolean isAttached =
        child.isAbandoned()
            || rows.get(childrenOf(id).endingIn(child.id())).isPresent()
            || startOf(history, owner.get().step())
                .filter(it -> it.id().equals(child.id()) && !it.isDetached())
                .isPresent();
    return Optional.of(Workflows.handlerId(id, history)).filter(any -> isAttached);
  }

  static Optional<Started.Child> startOf(History history, String name) {
    return history
        .find(EntryKind.START.entry(name))
        .filter(Started.Child::isStoredIn)
        .map(Started.Child::of);
  }

  /** Returns the id of the child whose failure a command stores, or takes back. */
  public Optional<String> judgedBy(History history, StepCommand command) {
    Optional<String> name = Optional.empty();
    if (EntryKind.FAILED.matches(command.name())) {
      name = Optional.of(EntryKind.FAILED.subjectOf(command.name()));
    } else if (command instanceof StepCommand.Store it && EntryKind.UNDO.matches(it.name())) {
      name = Optional.of(it.value().asUtf8());
    }
    return name.flatMap(it -> startOf(history, it)).map(Started.Child::id);
  }

  /** Returns the id of the child that the latest entry has started for an entry of its parent. */
  public Optional<String> findNew(String parent, String step) {
    return tasks
        .inHeap()
        .filter(it -> it.isChildOf(parent) && it.ties().owner().orElseThrow().step().equals(step))
        .max(Comparator.comparingLong(it -> it.record().order()))
        .map(TaskRow::id);
  }

  /** Returns the held tasks that must be cancelled with their parents, and have no chore yet. */
  public List<TaskRow> heldOrphans() {
    return hasWorkLeft()
        ? tasks.inHeap().filter(it -> it.record().isHeld() && isUnsettledOrphan(it)).toList()
        : List.of();
  }

  private Optional<String> heirOf(String parent) {
    return estates.get(parent).map(Estate::fromBytes).flatMap(Estate::heir);
  }

  /** Returns whether a task must be cancelled with its parent, and is not settled yet. */
  public boolean isUnsettledOrphan(TaskRow task) {
    return task.ties()
        .owner()
        .filter(it -> heirOf(it.parent()).isPresent())
        .flatMap(it -> rows.get(childrenOf(it.parent()).endingIn(task.id())))
        .filter(isDetached -> !new BinaryReader(isDetached).flag())
        .isPresent();
  }

  /** Hands a task over now if it belongs to an estate, and returns the task as it is then. */
  public TaskRow settled(TaskRow task) {
    if (estates.isEmpty() || task.ties().owner().isEmpty()) {
      return task;
    }
    String parent = task.ties().owner().get().parent();
    Key key = childrenOf(parent).endingIn(task.id());
    Optional<String> heir = heirOf(parent);
    Optional<Bytes> row = heir.flatMap(any -> rows.get(key));
    if (row.isEmpty()) {
      return task;
    }
    rows.delete(key);
    handOver(task, parent, heir.get(), new BinaryReader(row.get()).flag());
    return settled(tasks.find(task.id()).orElseThrow()); // the heir may be stopped by now
  }

  private void handOver(TaskRow child, String parent, String heir, boolean isDetached) {
    String step = child.ties().owner().map(Owner::step).orElse(EntryKind.RUN.entry());
    boolean isCancelled = (child.record().isOpen() || child.record().isStuck()) && !isDetached;
    TaskRow next = child.ownedBy(new Owner(heir, step, isCancelled));
    if (isCancelled && child.record().isStuck()) {
      tasks.replaceKept(child, rules.stops.cancelled(next, ""));
    } else if (entry.has(Behaviour.HANDLED_FAILURES)
        && child.record().isFailedOrStuck()
        && !isDetached) {
      tasks.replaceKept(child, handled(next, parent)); // it must not run after the clean-up
    } else {
      tasks.replace(child, next);
    }
    if (isCancelled && entry.has(Behaviour.CLEANUP_WAITS) && !heir.equals(parent)) {
      rules.holds.addTask(parent, child.id());
    }
  }

  /** Returns a child with the mark that its parent has gone on from its failure. */
  public TaskRow handled(TaskRow child, String parent) {
    HistoryEntry mark = new HistoryEntry(EntryKind.HANDLED, entry.wall(), Bytes.utf8(parent));
    return child.with(child.record().history().with(mark));
  }

  // ---- work for later entries

  public boolean hasWorkLeft() {
    return !estates.isEmpty();
  }

  /** Settles children until the lot is used up. */
  public void goOn() {
    while (!estates.isEmpty() && entry.hasRoomInLot()) {
      String parent = estates.takeTurn();
      Estate estate = Estate.fromBytes(estates.get(parent).orElseThrow());
      Key all = childrenOf(parent);
      String last = estate.last();
      Iterator<Row> next =
          rows.first(all.endingIn(last).next(), all.end(), Math.min(TURN, bounds.lot()) + 1)
              .iterator();
      for (int i = 0; i < TURN && next.hasNext() && entry.hasRoomInLot(); i++) {
        Key key = next.next().key();
        last = key.endingAfter(all, 0);
        settle(parent, last, key, estate);
      }
      if (next.hasNext()) {
        estates.put(parent, new Estate(estate.heir(), last).toBytes());
      } else {
        estates.remove(parent);
        rules.holds.estateSettled(parent);
        entry.charge(LedgerBounds.TOUCH_BYTES);
      }
    }
  }

  private void settle(String parent, String id, Key key, Estate estate) {
    entry.workOn(id);
    Optional<TaskRow> child = estate.heir().flatMap(any -> tasks.find(id));
    entry.charge(child.map(TaskRow::weight).orElse(LedgerBounds.TOUCH_BYTES));
    if (child.filter(it -> it.isChildOf(parent)).isPresent()) {
      settled(child.get());
    } else {
      rows.delete(key);
    }
  }

  /** Takes over the rows of another ledger's parents that belong here, for a restore. */
  public void copy(Children source, Runnable afterEach) {
    Key table = Table.CHILDREN.key();
    source.rows.forEach(
        table,
        (key, value) -> {
          if (entry.ledger().keeps(key.partsAfter(table).text())) {
            rows.put(key, value);
            mayHaveRows = true;
            afterEach.run();
          }
        });
    source.estates.forEach((parent, estate) -> {
      if (entry.ledger().keeps(parent)) {
        estates.put(parent, estate);
      }
    });
  }

  public void store() {
    estates.store();
  }
}
