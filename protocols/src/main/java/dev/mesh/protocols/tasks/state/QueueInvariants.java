package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.ledger.TenantUse;
import dev.mesh.protocols.tasks.queues.KeyQueue;
import dev.mesh.protocols.tasks.queues.Limits;
import dev.mesh.protocols.tasks.queues.TenantTable;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Tenant;
import dev.mesh.protocols.tasks.table.LaneSeat;
import dev.mesh.protocols.tasks.table.Rounds;
import dev.mesh.protocols.tasks.table.Seat;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/** The part of {@link Invariants} for keys and tenants. */
record QueueInvariants(LedgerState state, List<TaskRow> tasks) {

  void check() {
    checkKeys();
    checkLanes();
    checkRounds();
    checkTenants();
  }

  /** Each key in use has exactly one head, and its queue has exactly the tasks that wait for it. */
  private void checkKeys() {
    Map<String, List<TaskRow>> byKey = new TreeMap<>();
    state.rows.forEach(
        Table.KEYS.key(),
        (row, any) -> byKey.put(row.endingAfter(Table.KEYS.key(), 0), new ArrayList<>()));
    tasks.forEach(task ->
        task.spec()
            .serial()
            .ifPresent(it -> byKey.computeIfAbsent(it.key(), any -> new ArrayList<>()).add(task)));
    byKey.forEach(this::checkKey);
    Invariants.checkEqual(
        "rows of queues",
        (long) state.rows.first(Table.KEY_QUEUES.key(), Integer.MAX_VALUE).size(),
        tasks.stream().filter(it -> it.seat().stage() == Seat.Stage.QUEUED).count());
    Invariants.checkEqual(
        "rows of delayed tasks",
        (long) state.rows.first(Table.KEY_DELAYS.key(), Integer.MAX_VALUE).size(),
        tasks.stream().filter(it -> it.seat().arrival().delayedUntil() != 0).count());
    for (Row rival : state.rows.first(Table.KEY_RIVALS.key(), Integer.MAX_VALUE)) {
      String id = rival.value().asUtf8();
      Invariants.require(
          state.findBrief(id).filter(it -> it.record().isOpen() || it.isHead()).isPresent(),
          () -> id + " has ended, and is still a rival");
    }
  }

  private void checkKey(String key, List<TaskRow> all) {
    KeyQueue row = state.keyRows.read(key);
    List<TaskRow> heads = all.stream().filter(TaskRow::isHead).toList();
    boolean hasHead = row.phase() == KeyQueue.Phase.BUSY || row.phase() == KeyQueue.Phase.BLOCKED;
    Invariants.checkEqual(
        "heads of " + key,
        heads.stream().map(TaskRow::id).toList(),
        hasHead ? List.of(row.head()) : List.of());
    Invariants.checkEqual(
        "whether " + key + " is blocked",
        state.keyRows.isBlocked(key),
        heads.stream().anyMatch(it -> it.record().isFailedOrStuck()));
    Invariants.require(
        row.phase() != KeyQueue.Phase.STOPPING || state.holds.isStopping(row.head()),
        () -> key + " waits for ever for the run of " + row.head());
    Invariants.require(
        row.phase() != KeyQueue.Phase.IDLE || row.waiting() == 0,
        () -> "tasks wait for the idle key " + key);
    Invariants.require(
        all.stream().allMatch(it -> it.isHead() || !it.record().isHeld()),
        () -> "a task runs without its key " + key);
    Invariants.checkEqual(
        "the queue of " + key,
        state.keyRows.queued(key, row, Integer.MAX_VALUE),
        all.stream()
            .filter(it -> it.seat().stage() == Seat.Stage.QUEUED)
            .sorted(Comparator.comparingLong(it -> it.seat().number()))
            .map(TaskRow::id)
            .toList());
  }

  /** The lanes have exactly the tasks that say so, each with the round of its slot. */
  private void checkLanes() {
    Map<String, Long> found = new HashMap<>();
    tasks.stream()
        .filter(it -> it.seat().lane().stage() == LaneSeat.Stage.INSIDE)
        .forEach(it -> found.put(it.id(), it.seat().round()));
    Invariants.checkEqual("tasks in lanes", state.lanes.roundsOfTasks(), found);
  }

  /** Lines and tenants count their waiting tasks and tickets, and have no row without one. */
  private void checkRounds() {
    Map<Key, Long> found = new HashMap<>();
    BiConsumer<Line, Tenant> count =
        (line, tenant) -> {
          found.merge(Rounds.keyOf(line), 1L, Long::sum);
          found.merge(Rounds.keyOf(line, tenant.name()), 1L, Long::sum);
        };
    state.lanes.forEachRound(count);
    for (TaskRow task : tasks) {
      task.spec()
          .tenant()
          .filter(any -> task.seat().lane().stage() == LaneSeat.Stage.NONE)
          .ifPresent(
              it -> task.turnForPermits().ifPresent(place -> count.accept(place.line(), it)));
    }
    state.rows.forEach(
        Table.TICKETS.key(),
        (key, value) -> {
          Limits.Ticket ticket = Limits.Ticket.fromBytes(value);
          ticket
              .asker()
              .tenant()
              .filter(any -> !ticket.isGranted())
              .ifPresent(it -> count.accept(ticket.place().line(), it));
        });
    Invariants.checkEqual("tasks in rounds", state.rounds.counts(), found);
  }

  private void checkTenants() {
    Map<List<String>, TenantUse> found = new HashMap<>();
    for (TaskRow task : tasks) {
      task.spec()
          .tenant()
          .filter(any -> task.record().isOpen())
          .ifPresent(it ->
              found.merge(
                  List.of(task.kind(), it.name()),
                  new TenantUse(task.kind(), it.name(), 1, TenantTable.bytesOf(task)),
                  (sum, one) -> sum.plus(1, one.bytes())));
    }
    Invariants.checkEqual(
        "tenants",
        Set.copyOf(state.tenants.largest(Integer.MAX_VALUE)),
        Set.copyOf(found.values()));
  }
}
