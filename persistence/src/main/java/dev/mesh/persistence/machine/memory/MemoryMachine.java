package dev.mesh.persistence.machine.memory;

import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.MachinePart;
import dev.mesh.persistence.machine.NameTooLongException;
import dev.mesh.persistence.machine.WriteBackCache;
import dev.mesh.persistence.machine.memory.MemoryAnswer.Status;
import dev.mesh.persistence.machine.memory.MemoryChange.Kind;
import dev.mesh.persistence.machine.memory.MemoryChange.Row;
import dev.mesh.persistence.machine.memory.MemoryCommand.Transact;
import dev.mesh.protocols.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Applies the commands of the shared memory: versioned values under keys, in the namespaces of one
 * group.
 *
 * <ul>
 *   <li>Where a value is stored: {@link MemoryKeys}.
 *   <li>When a write is accepted: {@link #put}, {@link #delete}, {@link #add} and {@link
 *       #transact}.
 *   <li>How an entry expires or ends with its session: {@link #expire}. The entry stays visible
 *       until that method deletes it.
 *   <li>How reads, lists and watches are answered: {@link MemoryQueries}.
 * </ul>
 *
 * Each change has a <i>revision</i>, numbered from 1 in its group. The version of an entry is the
 * revision that wrote it. So the versions of a key only grow, even if the key is deleted and
 * written again.
 */
public final class MemoryMachine implements MachinePart {
  /** The number of latest changes that watchers can read. All replicas must use the same number. */
  static final int CHANGES_KEPT = 16_384;

  private static final int NUMBER = 1;

  private final WriteBackCache rows;
  private final MemoryQueries queries;
  private MemoryTotals totals; // null until loaded
  private boolean changed;

  /** Opens the memory in {@code store}. The memory of a new group is empty. */
  public MemoryMachine(GroupStore store) {
    this.rows = new WriteBackCache(store);
    this.queries = new MemoryQueries(store);
  }

  @Override
  public int number() {
    return NUMBER;
  }

  @Override
  public Bytes apply(Bytes command, GroupChanges changes) {
    try {
      return apply(MemoryCommand.decode(command), changes).encode();
    } catch (NameTooLongException e) {
      return new MemoryAnswer(Status.DAMAGED, 0).encode();
    }
  }

  private MemoryAnswer apply(MemoryCommand command, GroupChanges changes) {
    return switch (command) {
      case MemoryCommand.Put it -> put(it, changes);
      case MemoryCommand.Delete it -> delete(it, changes);
      case MemoryCommand.Expire it ->
          expire(it.due(), lifetime -> lifetime.hasExpired(it.nowMillis()), changes);
      case MemoryCommand.DropOrphans it ->
          expire(
              it.due(),
              lifetime -> lifetime.session().filter(it.sessions()::contains).isPresent(),
              changes);
      case MemoryCommand.ExpireOutlived it -> expireOutlived(it.entries(), changes);
      case MemoryCommand.Add it -> add(it, changes);
      case Transact it -> transact(it, changes);
      case MemoryCommand.RaiseRevision it -> raiseRevision(it.floor(), changes);
    };
  }

  /**
   * Stores a value if the key has the expected version. A put that adds a key or bytes must also
   * stay within the {@link MemoryLimits} that it carries.
   */
  private MemoryAnswer put(MemoryCommand.Put put, GroupChanges changes) {
    byte[] row = MemoryKeys.entry(put.namespace(), put.key());
    MemoryEntry old = entry(row);
    long current = versionOf(old);
    if (put.expected() != MemoryCommand.ANY && put.expected() != current) {
      return new MemoryAnswer(Status.MISMATCH, current);
    }
    MemoryEntry entry = nextEntry(put.value(), put.lifetime());
    Optional<MemoryAnswer> refusal = refusal(totals().replaced(row, old, entry), put.limits());
    if (refusal.isEmpty()) {
      replace(new Row(Kind.PUT, put.namespace(), put.key()), old, entry, changes);
    }
    return refusal.orElse(new MemoryAnswer(Status.DONE, entry.version()));
  }

  private MemoryEntry nextEntry(Bytes value, Lifetime lifetime) {
    return new MemoryEntry(totals().revision() + 1, value, lifetime);
  }

  /** Refuses a change that would make the memory grow beyond a limit. */
  private Optional<MemoryAnswer> refusal(MemoryTotals next, MemoryLimits limits) {
    MemoryTotals now = totals();
    if (next.keys() > now.keys() && next.keys() > limits.maxKeys()) {
      return Optional.of(new MemoryAnswer(Status.TOO_MANY_KEYS, now.keys()));
    } else if (next.bytes() > now.bytes() && next.bytes() > limits.maxBytes()) {
      return Optional.of(new MemoryAnswer(Status.TOO_MANY_BYTES, now.bytes()));
    }
    return Optional.empty();
  }

  /** Adds to a counter. The entry keeps its lifetime. */
  private MemoryAnswer add(MemoryCommand.Add add, GroupChanges changes) {
    MemoryEntry old = entry(MemoryKeys.entry(add.namespace(), add.key()));
    long sum;
    try {
      sum = Math.addExact(old == null ? 0 : parseCounter(old.value()), add.delta());
    } catch (NumberFormatException | ArithmeticException e) {
      return new MemoryAnswer(Status.NO_COUNTER, versionOf(old));
    }
    Bytes value = Bytes.utf8(Long.toString(sum));
    Lifetime lifetime = old == null ? Lifetime.FOR_EVER : old.lifetime();
    MemoryAnswer answer =
        put(
            new MemoryCommand.Put(
                add.namespace(), add.key(), MemoryCommand.ANY, value, lifetime, add.limits()),
            changes);
    return new MemoryAnswer(answer.status(), answer.number(), sum);
  }

  /**
   * Parses a counter. Accepts only ASCII digits, because replicas on different JDKs may disagree
   * about other digits.
   */
  private static long parseCounter(Bytes value) {
    return Long.parseLong(new String(value.toArray(), StandardCharsets.US_ASCII).trim());
  }

  /** Applies a transaction. Checks all comparisons and the limits before changing any key. */
  private MemoryAnswer transact(Transact transaction, GroupChanges changes) {
    String namespace = transaction.namespace();
    Optional<MemoryAnswer> refusal =
        mismatch(transaction).or(() -> refusal(totalsAfter(transaction), transaction.limits()));
    if (refusal.isPresent()) {
      return refusal.get();
    }
    for (String key : transaction.deletions()) {
      delete(new MemoryCommand.Delete(namespace, key, MemoryCommand.ANY), changes);
    }
    for (Transact.Value value : transaction.values()) {
      MemoryEntry old = entry(MemoryKeys.entry(namespace, value.key()));
      replace(
          new Row(Kind.PUT, namespace, value.key()),
          old,
          nextEntry(value.bytes(), value.lifetime()),
          changes);
    }
    return new MemoryAnswer(Status.DONE, totals().revision());
  }

  private Optional<MemoryAnswer> mismatch(Transact transaction) {
    for (int position = 0; position < transaction.comparisons().size(); position++) {
      Transact.Comparison comparison = transaction.comparisons().get(position);
      long current = versionOf(entry(MemoryKeys.entry(transaction.namespace(), comparison.key())));
      if (current != comparison.version()) {
        return Optional.of(new MemoryAnswer(Status.MISMATCH, current, position));
      }
    }
    return Optional.empty();
  }

  private MemoryTotals totalsAfter(Transact transaction) {
    MemoryTotals next = totals();
    for (String key : transaction.deletions()) {
      byte[] row = MemoryKeys.entry(transaction.namespace(), key);
      next = next.replaced(row, entry(row), null);
    }
    for (Transact.Value value : transaction.values()) {
      byte[] row = MemoryKeys.entry(transaction.namespace(), value.key());
      next = next.replaced(row, entry(row), nextEntry(value.bytes(), value.lifetime()));
    }
    return next;
  }

  private MemoryAnswer delete(MemoryCommand.Delete delete, GroupChanges changes) {
    MemoryEntry old = entry(MemoryKeys.entry(delete.namespace(), delete.key()));
    long current = versionOf(old);
    if (delete.expected() != MemoryCommand.ANY && delete.expected() != current) {
      return new MemoryAnswer(Status.MISMATCH, current);
    }
    if (old == null) {
      return new MemoryAnswer(Status.NOT_FOUND, 0);
    }
    replace(new Row(Kind.DELETE, delete.namespace(), delete.key()), old, null, changes);
    return new MemoryAnswer(Status.DONE, totals.revision());
  }

  /** Leaps over more revisions than are kept, so that no watch can resume from an earlier one. */
  private MemoryAnswer raiseRevision(long floor, GroupChanges changes) {
    MemoryTotals old = totals();
    totals =
        new MemoryTotals(
            Math.max(floor, old.revision() + CHANGES_KEPT + 1), old.keys(), old.bytes());
    changed = true;
    changes.deleteRange(MemoryKeys.change(0), MemoryKeys.changesEnd());
    return new MemoryAnswer(Status.DONE, totals.revision());
  }

  /** Deletes the listed entries whose lifetime is over. */
  private MemoryAnswer expire(
      List<MemoryCommand.Due> listed, Predicate<Lifetime> isOver, GroupChanges changes) {
    int expired = 0;
    for (MemoryCommand.Due due : listed) {
      MemoryEntry old = entry(MemoryKeys.entry(due.namespace(), due.key()));
      if (old != null && isOver.test(old.lifetime())) {
        replace(new Row(Kind.EXPIRE, due.namespace(), due.key()), old, null, changes);
        expired++;
      }
    }
    return new MemoryAnswer(Status.DONE, expired);
  }

  private MemoryAnswer expireOutlived(List<StampedEntry> listed, GroupChanges changes) {
    long expired = 0;
    for (StampedEntry entry : listed) {
      expired += expire(List.of(entry.name()), entry::matches, changes).number();
    }
    return new MemoryAnswer(Status.DONE, expired);
  }

  /**
   * Changes the entry of a key.
   *
   * @param old the current entry, or null if the key does not exist
   * @param next the new entry, or null to delete the key
   */
  private void replace(Row change, MemoryEntry old, MemoryEntry next, GroupChanges changes) {
    byte[] row = MemoryKeys.entry(change.namespace(), change.key());
    if (old != null) {
      indexRows(change, old.lifetime()).forEach(changes::delete);
    }
    if (next == null) {
      rows.delete(row, changes);
    } else {
      rows.put(row, next.encode(), changes);
      indexRows(change, next.lifetime()).forEach(index -> changes.put(index, Bytes.EMPTY));
    }
    recordChange(totals().replaced(row, old, next), change, changes);
  }

  /**
   * Returns the keys of an entry's index rows. These rows are used to find the entry when it
   * expires or its session ends.
   */
  private static List<byte[]> indexRows(Row name, Lifetime lifetime) {
    List<byte[]> indexes = new ArrayList<>(0);
    if (lifetime.expires()) {
      indexes.add(MemoryKeys.expiry(lifetime.expiresAtMillis(), name.namespace(), name.key()));
    }
    if (lifetime.isStamped()) {
      MemoryCommand.Due due = new MemoryCommand.Due(name.namespace(), name.key());
      indexes.add(
          MemoryKeys.stamp(
              new StampedEntry(due, lifetime.stampMillis(), lifetime.expiresAtMillis())));
    }
    lifetime
        .session()
        .ifPresent(id -> indexes.add(MemoryKeys.binding(id, name.namespace(), name.key())));
    return indexes;
  }

  /**
   * Stores a change for watchers under the revision of {@code next}. Drops the oldest change if
   * there are more than {@link #CHANGES_KEPT}.
   */
  private void recordChange(MemoryTotals next, Row change, GroupChanges changes) {
    totals = next;
    changed = true;
    changes.put(MemoryKeys.change(next.revision()), change.encode());
    if (next.revision() > CHANGES_KEPT) {
      changes.delete(MemoryKeys.change(next.revision() - CHANGES_KEPT));
    }
  }

  private MemoryTotals totals() {
    if (totals == null) {
      totals = MemoryTotals.ofStored(rows.get(MemoryKeys.totals()));
    }
    return totals;
  }

  /** Returns the entry in a row, or null if there is none. */
  private MemoryEntry entry(byte[] row) {
    Bytes stored = rows.get(row);
    return stored == null ? null : MemoryEntry.decode(stored);
  }

  private static long versionOf(MemoryEntry entry) {
    return entry == null ? MemoryCommand.ABSENT : entry.version();
  }

  @Override
  public void flush(GroupChanges changes) {
    if (changed) {
      rows.put(MemoryKeys.totals(), totals.encode(), changes);
      changed = false;
    }
  }

  @Override
  public void onCommitted(long writeNumber) {
    rows.onCommitted(writeNumber);
  }

  @Override
  public Bytes answer(Bytes query) {
    return queries.answer(query);
  }

  @Override
  public void reset() {
    rows.reset();
    totals = null;
    changed = false;
  }
}
