package dev.mesh.persistence.machine.memory;

import dev.mesh.persistence.machine.memory.MemoryCommand.Due;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.List;

/** The name of an entry, with the start and the end of its time to live. */
public record StampedEntry(Due name, long stampMillis, long expiresAtMillis) {

  /** Returns whether an entry still has this time to live. */
  boolean matches(Lifetime lifetime) {
    return lifetime.stampMillis() == stampMillis && lifetime.expiresAtMillis() == expiresAtMillis;
  }

  void writeTo(BinaryWriter out) {
    out.text(name.namespace()).text(name.key()).i64(stampMillis).i64(expiresAtMillis);
  }

  static StampedEntry readFrom(BinaryReader in) {
    return new StampedEntry(new Due(in.text(), in.text()), in.i64(), in.i64());
  }

  static Bytes encodeAll(List<StampedEntry> all) {
    return new BinaryWriter(64 * (1 + all.size())).list(all, StampedEntry::writeTo).done();
  }

  public static List<StampedEntry> decodeAll(Bytes answer) {
    return new BinaryReader(answer).list(StampedEntry::readFrom);
  }
}
