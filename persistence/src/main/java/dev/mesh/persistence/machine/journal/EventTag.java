package dev.mesh.persistence.machine.journal;

import dev.mesh.persistence.machine.NameTooLongException;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * A tag of one event of an append.
 *
 * @param position the event's position in the append, counted from 0
 */
public record EventTag(int position, String name) {
  /**
   * Returns the length of a tag's name in bytes.
   *
   * @throws NameTooLongException if the name does not fit into a key
   */
  public static int checkedLength(String name) {
    int length = Bytes.utf8(name).length();
    if (length > JournalKeys.MAX_NAME_BYTES) {
      throw new NameTooLongException("a tag", length, JournalKeys.MAX_NAME_BYTES);
    }
    return length;
  }

  void writeTo(BinaryWriter out) {
    out.i32(position).text(name);
  }

  static EventTag readFrom(BinaryReader in) {
    return new EventTag(in.i32(), in.text());
  }
}
