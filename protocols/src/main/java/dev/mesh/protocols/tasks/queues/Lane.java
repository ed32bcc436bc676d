package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.spec.Tenant;
import dev.mesh.protocols.tasks.table.PositionRows;
import dev.mesh.protocols.tasks.table.Rounds;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The due tasks that have the same workers, the same tenant and the same limits, by rank. The first
 * ones have a slot, and so a round. The others are rows that nothing else looks at. The rounds
 * belong to the slots, so a task can overtake or leave without a gain or a loss for its tenant.
 */
final class Lane {
  /** The round of a task without a tenant. It only says that the task has a slot. */
  private static final long NO_TENANT = 1;

  /**
   * A turn of the lane.
   *
   * @param task empty if the task has left without a start, until the lane is settled
   * @param isAhead whether the round goes ahead of the tenant's other lanes, see {@link
   *     Rounds#aheadOf}
   */
  private record Slot(long round, boolean isAhead, Optional<Position> task) {
    Slot with(Optional<Position> next) {
      return new Slot(round, isAhead, next);
    }
  }

  private final BufferedRows rows;
  private final Rounds rounds;
  private final String name;
  private final PositionRows behind;
  private final List<Slot> slots = new ArrayList<>();

  /** The tasks that have come in this entry. Most get a slot, and so never need a row. */
  private final NavigableSet<Position> arrived = new TreeSet<>();

  private Line line;
  private Optional<Tenant> tenant = Optional.empty();

  /** Whether tasks keep their slots, because they have asked other ledgers for permits. */
  private boolean isFirm;

  /** The permits of the narrowest limit. */
  private int permits;

  /** The number of rows. None of them is before {@link #floor}. */
  private long waiting;

  private Position floor = Position.FIRST;

  /** The number of slots that the lane wants; 0 if it is new. */
  private int window;

  /** How often the first task has found another limit full since the lane's latest start. */
  private int setbacks;

  /** The starts in this entry. */
  private int starts;

  Lane(BufferedRows rows, Rounds rounds, String name) {
    this.rows = rows;
    this.rounds = rounds;
    this.name = name;
    this.behind = new PositionRows(rows, Table.LANE_TASKS.key().plus(name));
    rows.get(rowKey()).map(BinaryReader::new).ifPresent(this::readFrom);
  }

  private Key rowKey() {
    return Table.LANES.key().endingIn(name);
  }

  // ---- tasks

  /** Adds a task, whose weight becomes that of the lane's next rounds. */
  void enter(Position task, Line fairLine, TaskRow row, boolean asksOtherLedgers) {
    line = fairLine;
    tenant = row.spec().tenant();
    isFirm = asksOtherLedgers;
    permits = row.limits().stream().mapToInt(Limit::max).min().orElse(Integer.MAX_VALUE);
    arrived.add(task);
  }

  private void putBehind(Position task) {
    rows.add(behind.keyOf(task), PositionRows.valueOf(task).done());
    floor = waiting++ == 0 || task.compareTo(floor) < 0 ? task : floor;
  }

  private void takeFromBehind(Position task) {
    if (!arrived.remove(task)) {
      rows.delete(behind.keyOf(task));
      waiting--;
    }
  }

  /** Takes a task out. One that starts in its turn uses its slot up. */
  void leave(Position task, boolean startsInTurn) {
    int index = slotOf(task.id());
    if (index < 0) {
      takeFromBehind(task);
    } else if (startsInTurn) {
      Slot used = slots.remove(index);
      ownerOf(used).ifPresent(it -> rounds.leave(line, it, used.round()));
      starts++;
      setbacks = 0;
    } else {
      slots.set(index, slots.get(index).with(Optional.empty()));
    }
  }

  /** Returns the index of a task's slot; -1 if it has none. */
  private int slotOf(String id) {
    return IntStream.range(0, slots.size())
        .filter(i -> slots.get(i).task().filter(it -> it.id().equals(id)).isPresent())
        .findFirst()
        .orElse(-1);
  }

  /** Notes that a task has waited at one limit and found another full. Returns its setbacks. */
  int setBack(String id) {
    return slotOf(id) == 0 ? ++setbacks : 0;
  }

  /** Counts the tasks without a slot for their line, unless a limit may hold them back. */
  void addBacklog(Map<Line, Long> backlogs) {
    if (permits == Integer.MAX_VALUE) {
      backlogs.merge(line, waiting, Long::sum);
    }
  }

  // ---- slots

  /**
   * Fits the number of slots to the lane's pace. A quick lane needs enough for the awards of a few
   * entries. A slow one has few, because each slot may cost work when a task overtakes.
   */
  void adapt(LedgerBounds bounds) {
    int wanted =
        window == 0
            ? bounds.shown() / 4
            : starts == 0 ? window : Math.max(4 * starts, 3 * window / 4);
    window = Math.max(1, Math.min(wanted, 2 * Math.min(bounds.shown(), permits)));
    starts = 0;
  }

  boolean isUnsettled() {
    Optional<Position> next =
        Stream.concat(arrived.stream().limit(1), Stream.of(floor).filter(any -> waiting > 0))
            .min(Comparator.naturalOrder());
    return slots.stream().anyMatch(it -> it.task().isEmpty())
        || (next.isPresent()
            && (slots.size() < window
                || (!isFirm
                    && slots.stream()
                        .anyMatch(it -> next.get().compareTo(it.task().orElseThrow()) < 0))));
  }

  /**
   * Gives the slots to the best tasks that fit into {@code maxBytes}. Returns the new round of each
   * task that has moved, with 0 for one that has lost its slot.
   *
   * @param allStarts see {@link Rounds#join}
   */
  Map<String, Long> settle(long maxBytes, long allStarts) {
    Map<Position, Slot> before = new LinkedHashMap<>();
    slots.forEach(slot -> slot.task().ifPresent(it -> before.put(it, slot)));
    List<Position> chosen = choose(before.keySet(), maxBytes);
    Deque<Slot> free =
        new ArrayDeque<>(slots.stream().filter(it -> !isFirm || it.task().isEmpty()).toList());
    chosen.stream()
        .filter(it -> !isFirm || !before.containsKey(it))
        .findFirst()
        .filter(it -> !before.containsKey(it))
        .flatMap(best -> slotAhead(best, allStarts))
        .ifPresent(free::addFirst);
    slots.clear();
    Map<String, Long> moved = new LinkedHashMap<>();
    for (Position task : chosen) {
      Slot old = before.remove(task);
      if (old == null) {
        takeFromBehind(task);
      }
      Slot slot =
          isFirm && old != null ? old : free.isEmpty() ? newSlot(task, allStarts) : free.remove();
      slots.add(slot.with(Optional.of(task)));
      if (old == null || old.round() != slot.round()) {
        moved.put(task.id(), slot.round());
      }
    }
    slots.sort(Comparator.comparingLong(Slot::round));
    for (Position task : before.keySet()) {
      putBehind(task);
      moved.put(task.id(), 0L);
    }
    free.descendingIterator()
        .forEachRemaining(
            slot -> ownerOf(slot).ifPresent(it -> rounds.giveBack(line, it, slot.round())));
    return moved;
  }

  private Optional<Tenant> ownerOf(Slot slot) {
    return slot.isAhead() ? tenant.map(Rounds::aheadOf) : tenant;
  }

  private Slot newSlot(Position task, long allStarts) {
    long round = tenant.map(it -> rounds.join(line, it, allStarts, task.due())).orElse(NO_TENANT);
    return new Slot(round, false, Optional.empty());
  }

  /** Returns an early slot for the best task, if its tenant has very many lanes. */
  private Optional<Slot> slotAhead(Position best, long allStarts) {
    return tenant
        .filter(it -> rounds.mayGoAhead(line, it, best.due(), slots.size()))
        .map(it -> new Slot(rounds.joinAhead(line, it, allStarts), true, Optional.empty()));
  }

  /** Returns the tasks that get the slots, and raises the floor to the first of the others. */
  private List<Position> choose(Set<Position> seated, long maxBytes) {
    int most = Math.max(window, slots.size());
    List<Position> read = new ArrayList<>();
    if (waiting > 0) {
      behind.scan(
          behind.keyOf(floor),
          (it, rest) -> read.add(it) && read.size() < Math.min(most + 1L, waiting));
    }
    List<Position> all = new ArrayList<>(seated);
    all.addAll(read);
    arrived.stream().limit(most).forEach(all::add);
    Collections.sort(all.subList(isFirm ? seated.size() : 0, all.size()));
    int count = 0;
    long bytes = 0;
    while (count < Math.min(most, all.size())
        && (count == 0 || bytes < maxBytes || (isFirm && count < seated.size()))) {
      bytes += all.get(count++).bytes();
    }
    floor = all.stream().skip(count).filter(read::contains).findFirst().orElse(floor);
    return all.subList(0, count);
  }

  // ---- for the invariants

  /** Returns the round of each task in the lane; 0 for one without a slot. */
  Map<String, Long> roundsOfTasks() {
    Map<String, Long> all = new HashMap<>();
    slots.forEach(slot -> slot.task().ifPresent(it -> all.put(it.id(), slot.round())));
    behind.scan(behind.keyOf(floor), (it, rest) -> all.put(it.id(), 0L) == null);
    return all;
  }

  /** Visits the line and the tenant once for each slot that counts in {@link Rounds}. */
  void forEachRound(BiConsumer<Line, Tenant> visitor) {
    slots.forEach(slot -> ownerOf(slot).ifPresent(it -> visitor.accept(line, it)));
  }

  // ---- binary form

  void save() {
    arrived.forEach(this::putBehind);
    rows.get(rowKey()).ifPresent(any -> rows.delete(rowKey()));
    if (waiting > 0 || !slots.isEmpty()) {
      BinaryWriter out = new BinaryWriter(128 + 96 * slots.size()).bytes(line.toBytes());
      floor.writeTo(
          out.optional(tenant, Tenant::writeTo)
              .flag(isFirm)
              .i64(waiting)
              .i32(window)
              .i32(setbacks)
              .i32(permits));
      out.list(
          slots,
          (it, to) -> to.i64(it.round()).flag(it.isAhead()).optional(it.task(), Position::writeTo));
      rows.add(rowKey(), out.done());
    }
  }

  private void readFrom(BinaryReader in) {
    line = Line.fromBytes(in.bytes());
    tenant = in.optional(Tenant::readFrom);
    isFirm = in.flag();
    waiting = in.i64();
    window = in.i32();
    setbacks = in.i32();
    permits = in.i32();
    floor = Position.readFrom(in);
    slots.addAll(in.list(it -> new Slot(it.i64(), it.flag(), it.optional(Position::readFrom))));
  }
}
