package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * The form of a sealed service's snapshot: a mark, and then the content. Any other snapshot begins
 * with a length, which is never negative.
 */
final class FinalSnapshot {
  private static final int MARK = -1;

  private FinalSnapshot() {}

  static Bytes of(Bytes content) {
    return new BinaryWriter(Integer.BYTES + content.length()).i32(MARK).append(content).done();
  }

  static boolean isFinal(Bytes snapshot) {
    return new BinaryReader(snapshot).i32() == MARK;
  }

  static Bytes contentOf(Bytes snapshot) {
    return snapshot.slice(Integer.BYTES, snapshot.length() - Integer.BYTES);
  }
}
