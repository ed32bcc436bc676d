package dev.mesh.cli.client;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Iterator;
import java.util.function.Consumer;

/** Turns pieces of bytes into pieces of text, without a cut inside a character or a colour. */
final class TextPieces {
  /** The number of bytes from which a line is no longer kept in one piece. */
  private static final int LONG_LINE_BYTES = 64 * 1024;

  private TextPieces() {}

  /** Passes on pieces that are not empty. Bytes that are not UTF-8 become U+FFFD. */
  static void decode(Iterator<byte[]> pieces, Consumer<String> sink) {
    byte[] left = new byte[0];
    while (pieces.hasNext()) {
      byte[] piece = pieces.next();
      byte[] bytes = Arrays.copyOf(left, left.length + piece.length);
      System.arraycopy(piece, 0, bytes, left.length, piece.length);
      int cut = pieces.hasNext() ? cut(bytes) : bytes.length;
      if (cut > 0) {
        sink.accept(new String(bytes, 0, cut, StandardCharsets.UTF_8));
      }
      left = Arrays.copyOfRange(bytes, cut, bytes.length);
    }
  }

  /** Returns the end of the last line; in a long line, the start of the last character. */
  private static int cut(byte[] bytes) {
    int cut = bytes.length;
    while (cut > 0 && bytes[cut - 1] != '\n') {
      cut--;
    }
    if (cut > 0 || bytes.length < LONG_LINE_BYTES) {
      return cut;
    }
    cut = bytes.length - 1;
    while (cut > bytes.length - 4 && (bytes[cut] & 0xc0) == 0x80) {
      cut--;
    }
    return cut;
  }
}
