package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.ledger.TenantUse;
import dev.mesh.protocols.tasks.queues.KeyQueue;
import dev.mesh.protocols.tasks.queues.Limits;
import dev.mesh.protocols.tasks.queues.TenantTable;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Tenant;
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
    checkRounds();
    checkTenants();
  }

  /** Each key in use has exactly one head, and its queue has exactly the tasks that wait for it. */
  private void checkKeys() {
    Map<String, List<TaskRow>> byKey = new TreeMap<>();
    state.rows.forEach(
        Table.KEYS.key(),
        (row, any) -> byKey.put(row.endingAfter(Table.KEYS.key(), 0), new ArrayList<>()));
    tasks.forEach(
        task ->
            task.spec()
                .serial()
                .ifPresent(
                    it -> byKey.computeIfAbsent(it.key(), any -> new ArrayList<>()).add(task)));
    byKey.forEach(this::checkKey);
    Invariants.checkEqual(
        "rows of queues",
        (long) state.rows.first(Table.KEY_QUEUES.key(), Integer.MAX_VALUE).size(),
        tasks.stream().filter(it -> it.seat().stage() == Seat.Stage.QUEUED).count());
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
        heads.stream().anyMatch(it -> it.record().hasFailed()));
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

  /** Lines and tenants count their waiting tasks and tickets, and have no row without one. */
  private void checkRounds() {
    Map<Key, Long> found = new HashMap<>();
    BiConsumer<Place, Tenant> count =
        (place, tenant) -> {
          found.merge(Rounds.keyOf(place.line()), 1L, Long::sum);
          found.merge(Rounds.keyOf(place.line(), tenant.name()), 1L, Long::sum);
        };
    tasks.forEach(
        task ->
            task.spec()
                .tenant()
                .ifPresent(
                    it -> task.turnForPermits().ifPresent(place -> count.accept(place, it))));
    state.rows.forEach(
        Table.TICKETS.key(),
        (key, value) -> {
          Limits.Ticket ticket = Limits.Ticket.fromBytes(value);
          ticket
              .asker()
              .tenant()
              .filter(any -> !ticket.isGranted())
              .ifPresent(it -> count.accept(ticket.place(), it));
        });
    Invariants.checkEqual("tasks in rounds", state.rounds.counts(), found);
  }

  private void checkTenants() {
    Map<List<String>, TenantUse> found = new HashMap<>();
    for (TaskRow task : tasks) {
      task.spec()
          .tenant()
          .filter(any -> task.record().isOpen())
          .ifPresent(
              it ->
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
