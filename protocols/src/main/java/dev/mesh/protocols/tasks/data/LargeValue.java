package dev.mesh.protocols.tasks.data;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A value that a ledger stores in pieces. Its <em>reference</em> stands in the place of a payload,
 * a result or a signal: the JSON text <code>{"mesh.value":"NAME"}</code>. The name follows from the
 * content, so a repeated task has the same reference.
 *
 * @param sha256 the digest of the value, as 64 lower-case hexadecimal digits
 */
public record LargeValue(String sha256, int length) {
  /** The largest value, in bytes. */
  public static final int MAX_BYTES = 16 << 20;

  /** The largest value that needs no reference, and the size of each piece but the last. */
  public static final int PIECE_BYTES = 256 * 1024;

  /** The most bytes in the large values of one history. */
  public static final int MAX_HISTORY_BYTES = 256 << 20;

  private static final String NAME = "([0-9a-f]{64})-([1-9][0-9]{0,7})";
  private static final Pattern BY_NAME = Pattern.compile(NAME);
  private static final Pattern REFERENCE =
      Pattern.compile("\\{\\s*\"mesh\\.value\"\\s*:\\s*\"" + NAME + "\"\\s*}\\s*");

  /** The size of the shortest reference, in bytes. */
  public static final int SHORTEST_REFERENCE = 83;

  /** The size of the longest reference, with its white space, in bytes. */
  public static final int LONGEST_REFERENCE = 128;

  /** Computes the name of a value. */
  public static LargeValue of(Bytes content) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(content.buffer());
      return new LargeValue(HexFormat.of().formatHex(digest.digest()), content.length());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JVM lacks SHA-256", e);
    }
  }

  /**
   * Returns whether a user's value must be stored in pieces: it is large, or would pass for a
   * reference.
   */
  public static boolean isNeededFor(Bytes content) {
    return content.length() > PIECE_BYTES || referredBy(content).isPresent();
  }

  /** Reads a reference; empty for any other value. */
  public static Optional<LargeValue> referredBy(Bytes value) {
    boolean mayBeOne =
        value.length() >= SHORTEST_REFERENCE
            && value.length() <= LONGEST_REFERENCE
            && value.at(0) == '{';
    return mayBeOne ? read(REFERENCE.matcher(value.asUtf8())) : Optional.empty();
  }

  /** Returns the length of the large value that a reference stands for; 0 for any other value. */
  public static int lengthBehind(Bytes value) {
    return referredBy(value).map(LargeValue::length).orElse(0);
  }

  /** Reads a {@link #name}; empty for any other text. */
  public static Optional<LargeValue> named(String name) {
    return read(BY_NAME.matcher(name));
  }

  private static Optional<LargeValue> read(Matcher text) {
    return text.matches()
        ? Optional.of(new LargeValue(text.group(1), Integer.parseInt(text.group(2))))
            .filter(it -> it.length <= MAX_BYTES)
        : Optional.empty();
  }

  /** Returns {@code SHA256-LENGTH}. */
  public String name() {
    return sha256 + "-" + length;
  }

  public Bytes reference() {
    return Bytes.utf8("{\"mesh.value\":\"" + name() + "\"}");
  }

  /** Returns the number of pieces, 1 to 64. */
  public int pieces() {
    return (length + PIECE_BYTES - 1) / PIECE_BYTES;
  }

  public int lengthOfPiece(int index) {
    return Math.min(PIECE_BYTES, length - index * PIECE_BYTES);
  }

  /** Cuts a piece out of the whole value. Pieces are counted from 0. */
  public Piece piece(Bytes content, int index) {
    return new Piece(this, index, content.slice(index * PIECE_BYTES, lengthOfPiece(index)));
  }

  public void writeTo(BinaryWriter out) {
    out.text(sha256).i32(length);
  }

  public static LargeValue readFrom(BinaryReader in) {
    return new LargeValue(in.text(), in.i32());
  }

  /** A piece of a large value. */
  public record Piece(LargeValue value, int index, Bytes data) {
    /** Returns whether the value has a piece with this index and size. */
    public boolean fits() {
      return named(value.name()).isPresent()
          && index >= 0
          && index < value.pieces()
          && data.length() == value.lengthOfPiece(index);
    }

    public void writeTo(BinaryWriter out) {
      value.writeTo(out);
      out.i32(index).bytes(data);
    }

    public static Piece readFrom(BinaryReader in) {
      return new Piece(LargeValue.readFrom(in), in.i32(), in.bytes());
    }
  }
}
