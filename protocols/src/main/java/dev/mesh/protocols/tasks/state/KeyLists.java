package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.ledger.KeyPlace;
import dev.mesh.protocols.tasks.ledger.KeySummary;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.queues.KeyQueue;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.queues.KeyStates;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Stamp;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** Lists the keys of a ledger, and the queue of one key. No list reads a state. */
public final class KeyLists {

  /** A list by size looks at no more than this many lots of keys for those with its prefix. */
  private static final int MAX_SEARCHED_LOTS = 10;

  private final LedgerState state;

  public KeyLists(LedgerState state) {
    this.state = state;
  }

  public Answer.Keys list(KeyCall.ListKeys call, Stamp now) {
    List<KeyPlace> found = new ArrayList<>();
    Optional<KeyPlace> cut = Optional.empty();
    if (call.isBySize()) {
      cut = findBySize(call, found);
    } else {
      findByName(call, found);
    }
    if (found.size() > call.limit()) {
      cut = Optional.of(found.get(call.limit() - 1));
    }
    List<KeySummary> keys =
        found.stream().limit(call.limit()).map(it -> summaryOf(it.key(), now)).toList();
    return new Answer.Keys(call.number(), keys, cut, state.hasUncountedKeys());
  }

  /** Finds the first keys that have a state or a head: more than the limit, if there are more. */
  private void findByName(KeyCall.ListKeys call, List<KeyPlace> found) {
    SortedSet<String> names = new TreeSet<>();
    for (Table table : List.of(Table.KEY_SIZES, Table.KEYS)) {
      Key all = table.key().endingIn(call.prefix());
      Key after = table.key().endingIn(call.after().map(KeyPlace::key).orElse("")).next();
      state
          .rows
          .first(Collections.max(List.of(all, after)), all.end(), call.limit() + 1)
          .forEach(it -> names.add(it.key().endingAfter(table.key(), 0)));
    }
    names.forEach(it -> found.add(new KeyPlace(0, it)));
  }

  /** Finds the keys with the largest states. Returns where the search has given up, if it has. */
  private Optional<KeyPlace> findBySize(KeyCall.ListKeys call, List<KeyPlace> found) {
    Key table = Table.KEYS_BY_SIZE.key();
    Key from = call.after().map(it -> KeyStates.rowOf(it).next()).orElse(table);
    int most = MAX_SEARCHED_LOTS * state.bounds.lot();
    List<KeyPlace> seen = new ArrayList<>();
    state.rows.scan(
        from,
        table.end(),
        false,
        (row, any) -> {
          KeyPlace place = KeyStates.placeOf(row);
          seen.add(place);
          if (place.key().startsWith(call.prefix())) {
            found.add(place);
          }
          return found.size() <= call.limit() && seen.size() < most;
        });
    return seen.size() == most ? Optional.of(seen.get(most - 1)) : Optional.empty();
  }

  private KeySummary summaryOf(String key, Stamp now) {
    KeyQueue row = state.keyRows.read(key);
    KeyStates.Size size = state.keyRows.states().sizeOf(key).orElse(new KeyStates.Size(0, 0, ""));
    return new KeySummary(
        key,
        size.bytes(),
        size.version(),
        Optional.of(row.head()).filter(it -> !it.isEmpty()),
        row.phase() == KeyQueue.Phase.BLOCKED,
        row.waiting(),
        row.idleUntil() == 0 ? 0 : row.idleUntil() + now.offset());
  }

  public Answer.Queue list(KeyCall.ListQueue call) {
    List<String> ids = new ArrayList<>();
    state.keyRows.head(call.key()).filter(any -> call.from() == 0).ifPresent(ids::add);
    Key queue = KeyRows.queueOf(call.key());
    long first = Math.max(call.from(), state.keyRows.read(call.key()).first());
    List<Row> rows = state.rows.first(queue.plus(first), queue.end(), call.limit() + 1);
    rows.stream().limit(call.limit()).forEach(it -> ids.add(it.value().asUtf8()));
    long next =
        rows.size() > call.limit() ? rows.get(call.limit()).key().partsAfter(queue).i64() : 0;
    return new Answer.Queue(call.number(), ids, next);
  }
}
