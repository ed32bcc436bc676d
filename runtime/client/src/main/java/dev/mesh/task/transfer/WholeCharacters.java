package dev.mesh.task.transfer;

import dev.mesh.task.data.StreamItem;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Cuts the chunks of a stream at the borders of UTF-8 characters, so that no other step's text
 * lands inside a character. It loses no byte. An instance serves one pass over chunks without
 * resets.
 */
public final class WholeCharacters {
  private static final int MAX_CHARACTER_BYTES = 4;

  /** The bytes of each step's last character, if that is not whole yet. */
  private final Map<String, byte[]> begun = new LinkedHashMap<>();

  /** Returns the characters that the next chunk completes. */
  public byte[] of(StreamItem chunk) {
    ByteArrayOutputStream joined = new ByteArrayOutputStream();
    if (begun.containsKey(chunk.step())) {
      joined.writeBytes(begun.remove(chunk.step()));
    }
    joined.writeBytes(chunk.data().toArray());
    byte[] all = joined.toByteArray();
    int whole = wholeLength(all);
    if (whole == all.length) {
      return all;
    }
    begun.put(chunk.step(), Arrays.copyOfRange(all, whole, all.length));
    return Arrays.copyOf(all, whole);
  }

  /** Returns the bytes that no chunk has completed, for the end of the stream. */
  public byte[] rest() {
    ByteArrayOutputStream rest = new ByteArrayOutputStream();
    begun.values().forEach(rest::writeBytes);
    return rest.toByteArray();
  }

  private static int wholeLength(byte[] bytes) {
    for (int present = 1; present < MAX_CHARACTER_BYTES && present <= bytes.length; present++) {
      // The leading ones of a first byte count the bytes of its character.
      int ones = Integer.numberOfLeadingZeros(~(bytes[bytes.length - present] << 24));
      if (ones != 1) {
        return ones > present && ones <= MAX_CHARACTER_BYTES
            ? bytes.length - present
            : bytes.length;
      }
    }
    return bytes.length;
  }
}
