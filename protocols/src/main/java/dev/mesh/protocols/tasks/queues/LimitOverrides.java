package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Limit;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The limits that an operator has set: at most one rate and one cap for a key. All are in the heap.
 * The ledger that counts a key's permits enforces them, and the other ledgers only explain waits.
 */
public final class LimitOverrides {
  public static final int MAX = 10_000;

  private final BufferedRows rows;
  private final NavigableMap<String, Limit> byName = new TreeMap<>();

  LimitOverrides(BufferedRows rows) {
    this.rows = rows;
    rows.forEach(
        Table.LIMIT_OVERRIDES.key(),
        (key, value) -> {
          Limit limit = BinaryReader.readWhole(value, Limit::readFrom);
          byName.put(LimitKey.nameOf(limit.key(), limit.isRate()), limit);
        });
  }

  Optional<Limit> find(String key, boolean isRate) {
    return byName.isEmpty()
        ? Optional.empty()
        : Optional.ofNullable(byName.get(LimitKey.nameOf(key, isRate)));
  }

  /** Returns the limit that holds for a task which names this one. */
  Limit inForce(Limit named) {
    return find(named.key(), named.isRate()).orElse(named);
  }

  /** Returns the overrides in the order of their keys, from a key on. */
  Stream<Limit> from(String key) {
    return byName.tailMap(key).values().stream();
  }

  boolean hasRoomFor(Limit limit) {
    return byName.size() < MAX || find(limit.key(), limit.isRate()).isPresent();
  }

  void put(Limit limit) {
    String name = LimitKey.nameOf(limit.key(), limit.isRate());
    BinaryWriter out = new BinaryWriter(64);
    limit.writeTo(out);
    rows.put(Table.LIMIT_OVERRIDES.key().endingIn(name), out.done());
    byName.put(name, limit);
  }

  void remove(Limit limit) {
    String name = LimitKey.nameOf(limit.key(), limit.isRate());
    rows.delete(Table.LIMIT_OVERRIDES.key().endingIn(name));
    byName.remove(name);
  }
}
