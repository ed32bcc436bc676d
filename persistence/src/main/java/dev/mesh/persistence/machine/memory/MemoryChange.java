package dev.mesh.persistence.machine.memory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.Optional;

/**
 * One change of a key, as watchers receive it.
 *
 * @param revision the number of the change in its group; for a put, it is also the key's new
 *     version
 * @param entry the new value; empty unless the kind is {@link Kind#PUT}
 */
public record MemoryChange(Kind kind, String key, long revision, Optional<MemoryEntry> entry) {
  /** The kind of a change. */
  public enum Kind {
    PUT(1),
    DELETE(2),
    EXPIRE(3);

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    private static Kind of(int code) {
      for (Kind kind : values()) {
        if (kind.code == code) {
          return kind;
        }
      }
      throw new MalformedException("a change has the unknown kind " + code);
    }
  }

  /** A change as it is stored under its revision. The value is stored only in the key's entry. */
  record Row(Kind kind, String namespace, String key) {
    Bytes encode() {
      return new BinaryWriter(32 + namespace.length() + key.length())
          .u8(kind.code)
          .text(namespace)
          .text(key)
          .done();
    }

    static Row decode(Bytes row) {
      BinaryReader in = new BinaryReader(row);
      return new Row(Kind.of(in.u8()), in.text(), in.text());
    }
  }

  /** Returns the approximate size in bytes. */
  int size() {
    return 32 + key.length() + entry.map(MemoryEntry::size).orElse(0);
  }

  void writeTo(BinaryWriter out) {
    out.u8(kind.code).text(key).i64(revision);
    entry.ifPresent(put -> put.writeTo(out));
  }

  static MemoryChange readFrom(BinaryReader in) {
    Kind kind = Kind.of(in.u8());
    String key = in.text();
    long revision = in.i64();
    return new MemoryChange(
        kind,
        key,
        revision,
        kind == Kind.PUT ? Optional.of(MemoryEntry.readFrom(in)) : Optional.empty());
  }
}
