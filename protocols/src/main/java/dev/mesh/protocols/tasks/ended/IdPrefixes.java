package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The sorted ids of a page in a few bytes each. An id is cut a little after the point where it
 * differs from its neighbours, and what it shares with the previous id is left out (front coding).
 * Ids are ASCII, and shorter than 256 characters.
 */
final class IdPrefixes {
  /** How many characters are kept beyond those that an id shares with a neighbour. */
  private static final int MORE_CHARS = 6;

  private static final int MAX_CHARS = 255;

  private IdPrefixes() {}

  static Bytes of(List<String> unsorted) {
    String[] ids = unsorted.toArray(String[]::new);
    Arrays.sort(ids);
    BinaryWriter out = new BinaryWriter(ids.length * (2 + 2 * MORE_CHARS));
    int withPrevious = 0;
    for (int i = 0; i < ids.length; i++) {
      int withNext = i + 1 < ids.length ? shared(ids[i], ids[i + 1]) : 0;
      int length = Math.min(lengthOf(ids[i]), Math.max(withPrevious, withNext) + MORE_CHARS);
      out.u8(withPrevious).u8(length);
      for (int at = withPrevious; at < length; at++) {
        out.u8(ids[i].charAt(at));
      }
      withPrevious = withNext;
    }
    return Bytes.wrap(out.done().toArray());
  }

  private static int lengthOf(String id) {
    return Math.min(id.length(), MAX_CHARS);
  }

  private static int shared(String one, String other) {
    int most = Math.min(lengthOf(one), lengthOf(other));
    int count = 0;
    while (count < most && one.charAt(count) == other.charAt(count)) {
      count++;
    }
    return count;
  }

  /**
   * Returns a text that is not greater than any id after {@code after}; empty if it is certain that
   * there is no such id.
   */
  static Optional<String> boundAfter(Bytes prefixes, String after) {
    byte[] cursor = after.getBytes(StandardCharsets.US_ASCII);
    byte[] all = prefixes.toArray();
    byte[] id = new byte[MAX_CHARS];
    for (int at = 0; at < all.length; ) {
      int shared = all[at++] & 0xFF;
      int length = all[at++] & 0xFF;
      System.arraycopy(all, at, id, shared, length - shared);
      at += length - shared;
      // A prefix of the cursor may stand for an id on either side of it.
      if (Arrays.compare(id, 0, length, cursor, 0, Math.min(length, cursor.length)) >= 0) {
        return Optional.of(new String(id, 0, length, StandardCharsets.US_ASCII));
      }
    }
    return Optional.empty();
  }
}
