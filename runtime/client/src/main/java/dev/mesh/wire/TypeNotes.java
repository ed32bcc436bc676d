package dev.mesh.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.protocols.Bytes;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Optional;

/**
 * A value without its library's notes on types, and these notes as text. The mesh stores them as
 * white space after the JSON. Splitting and joining give the same bytes again.
 *
 * <p>The notes of Java and TypeScript are texts, with two bits in each blank. Python's are a
 * compressed tree, with one bit in each blank. That tree travels in Base64, because two versions of
 * zlib need not compress it to the same bytes.
 */
public record TypeNotes(Bytes value, String text) {
  /** Longer notes belong to a large value, which travels as it is stored. */
  private static final int MAX_BLANKS = 256 * 1024;

  private static final String BLANKS = " \t\n\r";
  private static final String PYTHON = "py:";
  private static final String PYTHON_MARK = "\t\t \t   \t";

  /** Splits stored bytes; empty if they do not end in the notes of a library. */
  public static Optional<TypeNotes> split(Bytes stored) {
    int end = stored.length();
    while (end > 0 && isBlank(stored.at(end - 1))) {
      end--;
    }
    int count = stored.length() - end;
    if (end == 0 || count <= PYTHON_MARK.length() || count > MAX_BLANKS) {
      return Optional.empty();
    }
    Bytes value = stored.slice(0, end);
    String blanks = stored.slice(end, count).asUtf8();
    String text =
        blanks.startsWith(PYTHON_MARK)
            ? PYTHON
                + Base64.getEncoder()
                    .encodeToString(read(blanks.substring(PYTHON_MARK.length()), 1))
            : new String(read(blanks, 2), UTF_8);
    return blanksOf(text).filter(blanks::equals).map(any -> new TypeNotes(value, text));
  }

  /** Returns stored bytes as people should see them. */
  public static Bytes strip(Bytes stored) {
    return split(stored).map(TypeNotes::value).orElse(stored);
  }

  /** Returns whether a field of some JSON may have notes, without parsing that JSON. */
  public static boolean mayBeIn(Bytes json) {
    for (int i = 0; i < json.length() - 2; i++) {
      if (json.at(i) == '\\' && json.at(i + 1) == 't' && json.at(i + 2) == '\\') {
        return true; // all notes begin with a tab and another control character
      }
    }
    return false;
  }

  /** Returns whether a text has the form of a library's notes. */
  public static boolean isValid(String text) {
    return blanksOf(text).isPresent();
  }

  /**
   * Returns the bytes to store.
   *
   * @param field names the value in an error
   */
  Bytes join(String field) {
    String blanks =
        blanksOf(text)
            .orElseThrow(() ->
                new WireException(
                    "'%sTypes' is \"%.60s\", which no library writes; pass the notes on unchanged, or leave them out"
                        .formatted(field, text)));
    if (value.isEmpty() || isBlank(value.at(value.length() - 1))) {
      throw new WireException(
          "'%sTypes' describes a '%s' that is missing or ends in white space; send the JSON alone in that field"
              .formatted(field, field));
    }
    ByteBuffer all = ByteBuffer.allocate(value.length() + blanks.length());
    return Bytes.wrap(all.put(value.buffer()).put(blanks.getBytes(UTF_8)).array());
  }

  static boolean isBlank(int character) {
    return BLANKS.indexOf(character) >= 0;
  }

  private static Optional<String> blanksOf(String text) {
    return Optional.of(text)
        .filter(it -> it.length() <= MAX_BLANKS / 4)
        .flatMap(TypeNotes::spell)
        .filter(it -> it.length() <= MAX_BLANKS);
  }

  private static Optional<String> spell(String text) {
    if (text.startsWith("{\"java") || text.matches("ts\\d.+")) {
      return Optional.of(write(text.getBytes(UTF_8), 2));
    }
    try {
      return Optional.of(text)
          .filter(it -> it.startsWith(PYTHON + "eN")) // the head of zlib's data
          .map(it -> Base64.getDecoder().decode(it.substring(PYTHON.length())))
          .map(it -> PYTHON_MARK + write(it, 1) + " ");
    } catch (IllegalArgumentException noBase64) {
      return Optional.empty();
    }
  }

  private static String write(byte[] bytes, int bits) {
    StringBuilder blanks = new StringBuilder();
    for (byte it : bytes) {
      for (int shift = Byte.SIZE - bits; shift >= 0; shift -= bits) {
        blanks.append(BLANKS.charAt((it >> shift) & ((1 << bits) - 1)));
      }
    }
    return blanks.toString();
  }

  private static byte[] read(String blanks, int bits) {
    int inByte = Byte.SIZE / bits;
    byte[] bytes = new byte[blanks.length() / inByte];
    for (int i = 0; i < bytes.length * inByte; i++) {
      bytes[i / inByte] = (byte) ((bytes[i / inByte] << bits) | BLANKS.indexOf(blanks.charAt(i)));
    }
    return bytes;
  }
}
