package dev.mesh.persistence.machine.memory;

import dev.mesh.persistence.machine.memory.MemoryCommand.Due;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A query of the shared memory, answered by one replica. Long answers are read in pages. A page
 * stays within the query's limit, but always includes the first item, however large it is.
 */
public sealed interface MemoryQuery {
  /** The first byte of each query: {@code MachinePart} number 1, format version 1. */
  int FORMAT = MemoryCommand.FORMAT;

  /** Writes kind and fields. */
  void writeTo(BinaryWriter out);

  default Bytes encode() {
    BinaryWriter out = new BinaryWriter(128).u8(FORMAT);
    writeTo(out);
    return out.done();
  }

  /** Reads the value of a key. The answer is {@link Found}. */
  record Get(String namespace, String key) implements MemoryQuery {
    static final int KIND = 1;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(namespace).text(key);
    }
  }

  /**
   * Lists the entries whose keys begin with {@code prefix}, sorted by the bytes of their keys. The
   * answer is a {@link Page}.
   *
   * @param after the page begins after this key; empty to begin with the first
   */
  record Entries(String namespace, String prefix, String after, int limit, int maxBytes)
      implements MemoryQuery {
    static final int KIND = 2;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(namespace).text(prefix).text(after).i32(limit).i32(maxBytes);
    }
  }

  /**
   * Lists the changes of keys with {@code prefix} after the revision {@code since}. The answer is a
   * {@link ChangesPage}.
   */
  record Changes(String namespace, String prefix, long since, int maxBytes) implements MemoryQuery {
    static final int KIND = 3;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(namespace).text(prefix).i64(since).i32(maxBytes);
    }
  }

  /**
   * Lists the entries that expire at {@code nowMillis} or before, earliest first. The answer is a
   * {@link DuePage}.
   */
  record Expired(long nowMillis, int limit) implements MemoryQuery {
    static final int KIND = 4;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).i64(nowMillis).i32(limit);
    }
  }

  /** Asks how much the group's memory holds. The answer is {@link MemoryTotals}. */
  record Totals() implements MemoryQuery {
    static final int KIND = 5;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND);
    }
  }

  /**
   * Lists the ids of the sessions that entries are bound to. The answer is a list of texts.
   *
   * @param after the list begins after this session; empty to begin with the first
   */
  record Sessions(String after, int limit) implements MemoryQuery {
    static final int KIND = 6;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(after).i32(limit);
    }
  }

  /** Lists the entries that are bound to these sessions. The answer is a {@link DuePage}. */
  record BoundTo(List<String> sessions, int limit) implements MemoryQuery {
    static final int KIND = 7;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).texts(sessions).i32(limit);
    }
  }

  /**
   * Lists the keys that have changed after the revision {@code since}, in all namespaces. The
   * answer is a {@link KeysPage}.
   */
  record ChangedKeys(long since, int maxBytes) implements MemoryQuery {
    static final int KIND = 8;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).i64(since).i32(maxBytes);
    }
  }

  /**
   * Lists the entries whose time to live began at {@code fromMillis} or later, earliest first. The
   * answer is a list of {@link StampedEntry}.
   *
   * @param after the list begins after this entry; empty to begin with the first
   */
  record Stamped(long fromMillis, Optional<StampedEntry> after, int limit) implements MemoryQuery {
    static final int KIND = 9;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).i64(fromMillis).optional(after, StampedEntry::writeTo).i32(limit);
    }
  }

  /**
   * Lists the namespaces that have entries and begin with {@code prefix}, in {@link #ORDER}. The
   * answer is a list of texts.
   *
   * @param except the list leaves out the namespaces with this prefix
   * @param after the list begins after this namespace; empty to begin with the first
   */
  record Namespaces(String prefix, Optional<String> except, String after, int limit)
      implements MemoryQuery {
    /** The order in the store: shorter names first, and then by their bytes. */
    public static final Comparator<String> ORDER =
        Comparator.comparing(name -> MemoryKeys.entry(name, ""), Arrays::compareUnsigned);

    static final int KIND = 10;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(prefix).optionalText(except).text(after).i32(limit);
    }
  }

  static MemoryQuery decode(Bytes query) {
    BinaryReader in = new BinaryReader(query);
    int format = in.u8();
    if (format != FORMAT) {
      throw new MalformedException("a memory query has the unknown format " + format);
    }
    int kind = in.u8();
    return switch (kind) {
      case Get.KIND -> new Get(in.text(), in.text());
      case Entries.KIND -> new Entries(in.text(), in.text(), in.text(), in.i32(), in.i32());
      case Changes.KIND -> new Changes(in.text(), in.text(), in.i64(), in.i32());
      case Expired.KIND -> new Expired(in.i64(), in.i32());
      case Totals.KIND -> new Totals();
      case Sessions.KIND -> new Sessions(in.text(), in.i32());
      case BoundTo.KIND -> new BoundTo(in.texts(), in.i32());
      case ChangedKeys.KIND -> new ChangedKeys(in.i64(), in.i32());
      case Stamped.KIND -> new Stamped(in.i64(), in.optional(StampedEntry::readFrom), in.i32());
      case Namespaces.KIND -> new Namespaces(in.text(), in.optionalText(), in.text(), in.i32());
      default -> throw new MalformedException("a memory query has the unknown kind " + kind);
    };
  }

  /** The value of a key, or nothing if the key does not exist. */
  record Found(Optional<MemoryEntry> entry) {
    Bytes encode() {
      BinaryWriter out = new BinaryWriter(1 + entry.map(MemoryEntry::size).orElse(0));
      return out.optional(entry, MemoryEntry::writeTo).done();
    }

    public static Found decode(Bytes answer) {
      return new Found(new BinaryReader(answer).optional(MemoryEntry::readFrom));
    }
  }

  /** A key and its value. */
  record Keyed(String key, MemoryEntry entry) {}

  /**
   * Entries sorted by key.
   *
   * @param revision the revision of the memory at which the page was read
   * @param more whether other entries follow
   */
  record Page(long revision, boolean more, List<Keyed> entries) {
    Bytes encode() {
      int size = 64;
      for (Keyed keyed : entries) {
        size += 16 + keyed.key().length() + keyed.entry().size();
      }
      BinaryWriter out = new BinaryWriter(size).i64(revision).flag(more);
      return out.list(entries, (it, to) -> it.entry.writeTo(to.text(it.key))).done();
    }

    public static Page decode(Bytes page) {
      BinaryReader in = new BinaryReader(page);
      return new Page(
          in.i64(), in.flag(), in.list(it -> new Keyed(it.text(), MemoryEntry.readFrom(it))));
    }
  }

  /**
   * Changes, oldest first.
   *
   * @param behind whether some of the requested changes have been dropped; the watcher must then
   *     list the entries and continue from the revision of that list
   * @param upTo the value of {@code since} for the next query
   * @param more whether the next query can be sent at once
   */
  record ChangesPage(boolean behind, long upTo, boolean more, List<MemoryChange> changes) {
    Bytes encode() {
      int size = 64;
      for (MemoryChange change : changes) {
        size += change.size();
      }
      BinaryWriter out = new BinaryWriter(size).flag(behind).i64(upTo).flag(more);
      return out.list(changes, MemoryChange::writeTo).done();
    }

    public static ChangesPage decode(Bytes page) {
      BinaryReader in = new BinaryReader(page);
      return new ChangesPage(in.flag(), in.i64(), in.flag(), in.list(MemoryChange::readFrom));
    }
  }

  /** A key, and the revision that has changed it. */
  record ChangedKey(long revision, String namespace, String key) {}

  /**
   * Changed keys, with consecutive revisions. If the oldest requested changes are no longer stored,
   * the page begins at a later revision.
   *
   * @param more whether other changes follow
   */
  record KeysPage(List<ChangedKey> keys, boolean more) {
    public Bytes encode() {
      return new BinaryWriter(64 * (1 + keys.size()))
          .list(keys, (it, to) -> to.i64(it.revision).text(it.namespace).text(it.key))
          .flag(more)
          .done();
    }

    public static KeysPage decode(Bytes page) {
      BinaryReader in = new BinaryReader(page);
      return new KeysPage(in.list(it -> new ChangedKey(it.i64(), it.text(), it.text())), in.flag());
    }
  }

  /** Entries whose lifetime is over. */
  record DuePage(List<Due> due) {
    Bytes encode() {
      BinaryWriter out = new BinaryWriter(64 * (1 + due.size()));
      Due.writeAll(due, out);
      return out.done();
    }

    public static DuePage decode(Bytes page) {
      return new DuePage(Due.readAll(new BinaryReader(page)));
    }
  }
}
