package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.ledger.KeyPlace;
import dev.mesh.protocols.tasks.queues.KeyStates;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.values.BlockedHeads;
import dev.mesh.protocols.tasks.values.BlockedHeads.Use;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The part of {@link Invariants} for the space of keys: the counts are those of the states and of
 * the blocked heads. They may lack some of these only while old ones are still being counted.
 */
record KeySpaceInvariants(LedgerState state, List<TaskRow> tasks) {

  void check() {
    checkStates();
    checkBlockedHeads();
  }

  private void checkStates() {
    KeyStates states = state.keyRows.states();
    List<KeyPlace> counted = new ArrayList<>();
    for (Row row : all(Table.KEY_STATES)) {
      KeyPlace place =
          new KeyPlace(row.value().length(), row.key().endingAfter(Table.KEY_STATES.key(), 0));
      Optional<Integer> size = states.sizeOf(place.key()).map(KeyStates.Size::bytes);
      if (size.isPresent() || !states.backfill().isPending()) {
        Invariants.checkEqual("the size of " + place.key(), size, Optional.of(place.bytes()));
        counted.add(place);
      }
    }
    counted.sort(KeyPlace.ORDER);
    Invariants.checkEqual(
        "keys by size",
        all(Table.KEYS_BY_SIZE).stream().map(it -> KeyStates.placeOf(it.key())).toList(),
        counted);
    Invariants.checkEqual("sizes of states", all(Table.KEY_SIZES).size(), counted.size());
    Invariants.checkEqual("states", states.count(), (long) counted.size());
    Invariants.checkEqual(
        "bytes of states", states.bytes(), counted.stream().mapToLong(KeyPlace::bytes).sum());
  }

  private void checkBlockedHeads() {
    BlockedHeads heads = state.blockedHeads;
    List<TaskRow> counted =
        tasks.stream()
            .filter(TaskRow::needsOperator)
            .filter(it -> heads.isCounted(it) || !heads.backfill().isPending())
            .toList();
    Map<String, Use> found = new TreeMap<>();
    Set<List<Object>> values = new HashSet<>();
    for (TaskRow head : counted) {
      long attachments = state.attachments.streams().bytesOf(head.id());
      for (LargeValue value : head.record().largeValues()) {
        attachments += values.add(List.of(head.kind(), value)) ? value.length() : 0;
      }
      found.merge(head.kind(), new Use(head.record().bytes(), attachments), Use::plus);
    }
    found.forEach((kind, use) -> Invariants.checkEqual("blocked " + kind, heads.of(kind), use));
    Invariants.checkEqual(
        "rows of blocked heads, their values and their kinds",
        Stream.of(Table.BLOCKED_SIZES, Table.BLOCKED_VALUES, Table.BLOCKED_BYTES)
            .map(it -> all(it).size())
            .toList(),
        List.of(counted.size(), values.size(), found.size()));
  }

  private List<Row> all(Table table) {
    return state.rows.first(table.key(), Integer.MAX_VALUE);
  }
}
