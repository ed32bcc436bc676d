package dev.mesh.persistence.machine.memory;

import dev.mesh.persistence.machine.NameTooLongException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The keys under which the shared memory is stored. Each row of {@link MemoryMachine} has one of
 * these keys; the first byte says what the row is:
 *
 * <ul>
 *   <li>{@code 0x11}, namespace, key: the {@link MemoryEntry}, which is the value itself
 *   <li>{@code 0x12}, expiry time (8 bytes), namespace, key: marks an entry that expires
 *   <li>{@code 0x13}, revision (8 bytes): one of the latest changes, see {@link MemoryChange.Row}
 *   <li>{@code 0x14}: the {@link MemoryTotals}
 *   <li>{@code 0x15}, session, namespace, key: marks an entry that ends with a session
 *   <li>{@code 0x16}, stamp and expiry time (8 bytes each), namespace, key: a {@link StampedEntry}
 * </ul>
 *
 * Each namespace and session is prefixed with its length (2 bytes). With this layout, entries are
 * sorted by the bytes of their keys, expiries by time and changes by revision. The namespace
 * decides which group stores an entry. {@code GroupKeys} says where a group's rows are in the
 * peer's store.
 */
final class MemoryKeys {
  private static final byte ENTRY = 0x11;
  private static final byte EXPIRY = 0x12;
  private static final byte CHANGE = 0x13;
  private static final byte TOTALS = 0x14;
  private static final byte BINDING = 0x15;
  private static final byte STAMP = 0x16;

  private static final int MAX_NAMESPACE_BYTES = 0xFFFF;

  private MemoryKeys() {}

  static byte[] entry(String namespace, String key) {
    return name(ByteBuffer.allocate(1 + nameSize(namespace, key)).put(ENTRY), namespace, key);
  }

  /** Returns the first key after all entries whose keys begin with {@code prefix}. */
  static byte[] entriesEnd(String namespace, String prefix) {
    byte[] end = entry(namespace, prefix);
    end[end.length - 1]++; // cannot overflow: UTF-8 never contains the byte 0xFF
    return end;
  }

  static byte[] entriesEnd() {
    return new byte[] {ENTRY + 1};
  }

  static String namespaceOfEntry(byte[] entry) {
    return new String(entry, 1 + Short.BYTES, lengthAt(entry, 1), StandardCharsets.UTF_8);
  }

  /** Returns the first key after {@code entry} at which namespaces with this prefix can begin. */
  static byte[] nextNamespaces(byte[] entry, String prefix) {
    int length = lengthAt(entry, 1);
    byte[] sameLength = namespaces(length, prefix);
    return Arrays.compareUnsigned(entry, sameLength) < 0
        ? sameLength
        : namespaces(length + 1, prefix);
  }

  /**
   * Returns the first key after the namespaces with this prefix that are as long as the entry's.
   */
  static byte[] namespacesEnd(byte[] entry, String prefix) {
    byte[] end = namespaces(lengthAt(entry, 1), prefix);
    end[end.length - 1]++;
    return end;
  }

  private static byte[] namespaces(int length, String prefix) {
    byte[] start = utf8(prefix);
    return ByteBuffer.allocate(1 + Short.BYTES + start.length)
        .put(ENTRY)
        .putShort((short) length)
        .put(start)
        .array();
  }

  /** Returns how many bytes the namespace and the key of an entry take. */
  static int nameBytes(byte[] entry) {
    return entry.length - 1 - Short.BYTES;
  }

  static String keyOfEntry(byte[] entry) {
    int from = 1 + Short.BYTES + lengthAt(entry, 1);
    return new String(entry, from, entry.length - from, StandardCharsets.UTF_8);
  }

  static byte[] expiry(long atMillis, String namespace, String key) {
    return name(
        ByteBuffer.allocate(1 + Long.BYTES + nameSize(namespace, key))
            .put(EXPIRY)
            .putLong(atMillis),
        namespace,
        key);
  }

  /** Returns the first key of all expiries at {@code millis} or later. */
  static byte[] expiriesFrom(long millis) {
    return numbered(EXPIRY, millis);
  }

  static MemoryCommand.Due dueOfExpiry(byte[] expiry) {
    return due(expiry, 1 + Long.BYTES);
  }

  static byte[] stamp(StampedEntry entry) {
    MemoryCommand.Due name = entry.name();
    return name(
        ByteBuffer.allocate(1 + 2 * Long.BYTES + nameSize(name.namespace(), name.key()))
            .put(STAMP)
            .putLong(entry.stampMillis())
            .putLong(entry.expiresAtMillis()),
        name.namespace(),
        name.key());
  }

  /** Returns the first key of all stamps at {@code millis} or later. */
  static byte[] stampsFrom(long millis) {
    return numbered(STAMP, millis);
  }

  static StampedEntry entryOfStamp(byte[] stamp) {
    ByteBuffer times = ByteBuffer.wrap(stamp);
    return new StampedEntry(
        due(stamp, 1 + 2 * Long.BYTES), times.getLong(1), times.getLong(1 + Long.BYTES));
  }

  static byte[] binding(String session, String namespace, String key) {
    byte[] first = bindingsOf(session);
    return name(
        ByteBuffer.allocate(first.length + nameSize(namespace, key)).put(first), namespace, key);
  }

  /**
   * Returns the first key of a session's bindings. A binding is a row that marks an entry for
   * deletion when the session ends.
   */
  static byte[] bindingsOf(String session) {
    return name(ByteBuffer.allocate(1 + nameSize(session, "")).put(BINDING), session, "");
  }

  /** Returns the first key after all bindings to a session. */
  static byte[] bindingsAfter(String session) {
    byte[] end = bindingsOf(session);
    end[end.length - 1]++;
    return end;
  }

  static byte[] bindingsEnd() {
    return new byte[] {BINDING + 1};
  }

  static String sessionOfBinding(byte[] binding) {
    return new String(binding, 1 + Short.BYTES, lengthAt(binding, 1), StandardCharsets.UTF_8);
  }

  static MemoryCommand.Due dueOfBinding(byte[] binding) {
    return due(binding, 1 + Short.BYTES + lengthAt(binding, 1));
  }

  /** Reads the namespace and the key that begin at {@code offset}. */
  private static MemoryCommand.Due due(byte[] row, int offset) {
    int length = lengthAt(row, offset);
    int key = offset + Short.BYTES + length;
    return new MemoryCommand.Due(
        new String(row, offset + Short.BYTES, length, StandardCharsets.UTF_8),
        new String(row, key, row.length - key, StandardCharsets.UTF_8));
  }

  private static int lengthAt(byte[] row, int offset) {
    return ByteBuffer.wrap(row).getShort(offset) & 0xFFFF;
  }

  static byte[] change(long revision) {
    return numbered(CHANGE, revision);
  }

  static byte[] changesEnd() {
    return new byte[] {CHANGE + 1};
  }

  static long revisionOfChange(byte[] change) {
    return ByteBuffer.wrap(change).getLong(1);
  }

  static byte[] totals() {
    return new byte[] {TOTALS};
  }

  /** Returns the smallest key that is greater than {@code key}. */
  static byte[] after(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  private static byte[] numbered(byte kind, long number) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(kind).putLong(number).array();
  }

  private static int nameSize(String namespace, String key) {
    return Short.BYTES + utf8(namespace).length + utf8(key).length;
  }

  @SuppressWarnings("ByteBufferBackingArray") // callers allocate the buffer, so its offset is 0
  private static byte[] name(ByteBuffer out, String namespace, String key) {
    byte[] space = utf8(namespace);
    if (space.length > MAX_NAMESPACE_BYTES) {
      throw new NameTooLongException("a namespace", space.length, MAX_NAMESPACE_BYTES);
    }
    return out.putShort((short) space.length).put(space).put(utf8(key)).array();
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
