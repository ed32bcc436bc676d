package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.spec.Tenant;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.LaneSeat;
import dev.mesh.protocols.tasks.table.RoundRobinJobs;
import dev.mesh.protocols.tasks.table.Rounds;
import dev.mesh.protocols.tasks.table.Seat;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Puts each due task with a tenant or several limits into its {@link Lane}, from level 3 on. Only
 * the first tasks of a lane go on to the {@link Rounds}, the {@link Limits} and the lines. So the
 * tenants take turns, and each turn goes to the tenant's task with the best rank.
 */
public final class Lanes {
  /** Keeps the rank of any priority above 0. */
  private static final long RANK_OFFSET = Byte.MAX_VALUE * Place.MILLIS_PER_PRIORITY;

  /** A task in the lane with this name. */
  private record Member(String lane, Line line, Position position) {
    boolean isAt(Member other) {
      return lane.equals(other.lane) && position.compareTo(other.position) == 0;
    }
  }

  private final BufferedRows rows;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final TaskStore tasks;
  private final Rounds rounds;
  private final Limits limits;

  /** The lanes that an entry had no room to settle. */
  private final RoundRobinJobs unsettled;

  /** The lanes that the current entry has used. */
  private final Map<String, Lane> used = new LinkedHashMap<>();

  /** The names of the lanes that have changed since they were settled. */
  private final Set<String> changed = new LinkedHashSet<>();

  public Lanes(
      BufferedRows rows,
      CurrentEntry entry,
      LedgerBounds bounds,
      TaskStore tasks,
      Rounds rounds,
      Limits limits) {
    this.rows = rows;
    this.entry = entry;
    this.bounds = bounds;
    this.tasks = tasks;
    this.rounds = rounds;
    this.limits = limits;
    this.unsettled = new RoundRobinJobs(rows, Table.UNSETTLED_LANES);
  }

  private Lane use(String name) {
    return used.computeIfAbsent(name, any -> new Lane(rows, rounds, name));
  }

  private Lane change(String name) {
    changed.add(name);
    return use(name);
  }

  private static Member memberAt(Place place, TaskRow task) {
    Line line = place.line().forTenants();
    BinaryWriter out = new BinaryWriter(128).bytes(line.toBytes());
    out.optionalText(task.spec().tenant().map(Tenant::name))
        .optional(task.spec().limit(), Limit::writeTo);
    out.list(task.spec().queueing().firstLimits(), Limit::writeTo);
    return new Member(
        Base64.getEncoder().encodeToString(out.done().toArray()),
        line,
        place.position().dueAt(place.rank() + RANK_OFFSET));
  }

  private static Optional<Member> memberOf(TaskRow task) {
    return task.seat().lane().stage() == LaneSeat.Stage.INSIDE
        ? task.turnForRound().map(it -> memberAt(it, task))
        : Optional.empty();
  }

  // ---- tasks

  /** Follows a change of a task, and returns the changed task with its seat. */
  public TaskRow update(Optional<TaskRow> before, TaskRow after) {
    Optional<Member> was = before.flatMap(Lanes::memberOf);
    Seat seat = after.seat();
    if (!usesLane(before, after)) {
      was.ifPresent(it -> change(it.lane()).leave(it.position(), false));
      return after;
    }
    Optional<Member> is =
        after.turnForRound().filter(it -> it.isDue(entry.stamp())).map(it -> memberAt(it, after));
    if (was.isPresent() && is.filter(was.get()::isAt).isPresent()) {
      return after;
    }
    was.ifPresent(
        it -> change(it.lane()).leave(it.position(), after.record().isHeld() && seat.round() != 0));
    if (is.isEmpty()) {
      return after.with(seat.inRound(0).with(seat.lane().at(LaneSeat.Stage.OUTSIDE)));
    }
    boolean asksOthers = limits.needsOtherLedger(after);
    change(is.get().lane()).enter(is.get().position(), is.get().line(), after, asksOthers);
    boolean takesAtOnce = !asksOthers && !after.firstLimits().isEmpty();
    return after.with(
        seat.inRound(0)
            .with(new LaneSeat(LaneSeat.Stage.INSIDE, takesAtOnce, seat.lane().shift(), 0)));
  }

  /**
   * A task that waits for permits or a worker without a lane goes on so, until its wait is over.
   */
  private boolean usesLane(Optional<TaskRow> before, TaskRow after) {
    return after.seat().lane().stage() != LaneSeat.Stage.NONE
        || (entry.has(Behaviour.LANES)
            && (after.spec().tenant().isPresent()
                || !after.spec().queueing().firstLimits().isEmpty())
            && before
                .filter(it -> it.isBehindInLane() || it.turnForPermits().isPresent())
                .isEmpty());
  }

  /** See {@link Lane#setBack}. */
  int setBack(TaskRow task) {
    return use(memberOf(task).orElseThrow().lane()).setBack(task.id());
  }

  // ---- the end of an entry

  public boolean hasWorkLeft() {
    return !unsettled.isEmpty();
  }

  /**
   * Gives the first tasks of the changed lanes their rounds, until the lot is used up.
   *
   * @param starts see {@link Rounds#join}
   * @param admitted returns a task that gets a round, and has had none
   */
  public void settle(long starts, UnaryOperator<TaskRow> admitted) {
    while ((!changed.isEmpty() || !unsettled.isEmpty()) && entry.hasRoomInLot()) {
      // The lanes of earlier entries come first, so that none waits for ever.
      String name = unsettled.isEmpty() ? changed.iterator().next() : unsettled.takeTurn();
      changed.remove(name);
      unsettled.remove(name);
      Lane lane = use(name);
      lane.adapt(bounds);
      if (lane.isUnsettled()) {
        entry.charge(LedgerBounds.TOUCH_BYTES);
        lane.settle(bounds.backgroundBytes(), starts)
            .forEach((id, round) -> move(id, round, admitted));
      }
    }
  }

  private void move(String id, long round, UnaryOperator<TaskRow> admitted) {
    entry.workOn(id);
    TaskRow task = tasks.find(id).orElseThrow();
    entry.charge(task.weight());
    TaskRow next = task.seat().round() == 0 ? admitted.apply(task) : task;
    tasks.replace(task, next.with(next.seat().inRound(round)));
  }

  /** Writes the lanes that the entry has used. */
  public void endEntry() {
    if (!used.isEmpty()) {
      for (String name : changed) {
        use(name).adapt(bounds);
        if (use(name).isUnsettled()) {
          unsettled.put(name, Bytes.EMPTY);
        }
      }
      used.values().forEach(Lane::save);
      used.clear();
      changed.clear();
    }
  }

  public void store() {
    unsettled.store();
  }

  /** Returns for each line how many tasks without limits wait behind it, in the first lanes. */
  public Map<Line, Long> backlogs(int maxLanes) {
    Map<Line, Long> backlogs = new LinkedHashMap<>();
    first(maxLanes).forEach(it -> it.addBacklog(backlogs));
    return backlogs;
  }

  private Stream<Lane> first(int count) {
    Key table = Table.LANES.key();
    return rows.first(table, count).stream()
        .map(it -> new Lane(rows, rounds, it.key().endingAfter(table, 0)));
  }

  // ---- for the invariants, which read the whole ledger

  /** Returns the round of each task in a lane; 0 for one without a slot. */
  public Map<String, Long> roundsOfTasks() {
    Map<String, Long> found = new HashMap<>();
    first(Integer.MAX_VALUE).forEach(it -> found.putAll(it.roundsOfTasks()));
    return found;
  }

  /** Visits the line and the tenant once for each slot that counts in {@link Rounds}. */
  public void forEachRound(BiConsumer<Line, Tenant> visitor) {
    first(Integer.MAX_VALUE).forEach(it -> it.forEachRound(visitor));
  }
}
