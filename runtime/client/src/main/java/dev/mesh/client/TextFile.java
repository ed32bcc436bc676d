package dev.mesh.client;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.SequenceInputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apiguardian.api.API;

/**
 * The text of a file that people edit, however an editor or a shell has saved it: in UTF-8 or
 * UTF-16, with or without a byte order mark, and with any line ends. Windows PowerShell writes
 * UTF-16.
 *
 * <p>Bytes of another encoding do no harm in a comment. Only the reader of a format knows its
 * comments, so that reader must ask {@link #isDamaged} about all that it uses.
 *
 * @param text has no leading mark, and LF in place of a lone CR
 * @param hasStrayBytes whether some bytes are not valid; {@link #STRAY} stands in their place
 */
@API(status = API.Status.INTERNAL)
public record TextFile(String text, Charset charset, boolean hasStrayBytes) {
  /** The character that decoders put in place of invalid bytes. */
  public static final String STRAY = "\uFFFD";

  private static final String MARK = "\uFEFF";

  public static TextFile read(Path file) throws IOException {
    return of(Files.readAllBytes(file));
  }

  public static TextFile of(byte[] bytes) {
    Charset charset = charsetOf(bytes);
    String text = new String(bytes, charset);
    return new TextFile(
        withoutMark(text).replaceAll("\r(?!\n)", "\n"),
        charset,
        !Arrays.equals(bytes, text.getBytes(charset)));
  }

  /**
   * Decodes a long file without comments. The reader throws a {@link
   * java.nio.charset.CharacterCodingException} at invalid bytes, and keeps the marks.
   */
  public static BufferedReader reader(InputStream in) throws IOException {
    byte[] head = in.readNBytes(2);
    InputStream all = new SequenceInputStream(new ByteArrayInputStream(head), in);
    return new BufferedReader(new InputStreamReader(all, charsetOf(head).newDecoder()));
  }

  /**
   * Tells the encoding from the first two bytes. Without a mark, our formats begin with a character
   * of ASCII, whose other byte in UTF-16 is zero.
   */
  public static Charset charsetOf(byte[] head) {
    if (head.length < 2) {
      return UTF_8;
    } else if (head[0] == 0 || (head[0] == (byte) 0xFE && head[1] == (byte) 0xFF)) {
      return UTF_16BE;
    }
    return head[1] == 0 || (head[0] == (byte) 0xFF && head[1] == (byte) 0xFE) ? UTF_16LE : UTF_8;
  }

  /** Drops a leading mark. Files that were joined with {@code cat} have marks on later lines. */
  public static String withoutMark(String line) {
    return line.startsWith(MARK) ? line.substring(1) : line;
  }

  /** Drops the mark and the white space around a file's only value, such as a token. */
  public static String strip(String value) {
    return withoutMark(value).strip();
  }

  /** Returns whether a part of the text stands for bytes that are not valid. */
  public boolean isDamaged(String part) {
    return hasStrayBytes && part.contains(STRAY);
  }

  /** Leaves the text out, which may be secret. */
  @Override
  public String toString() {
    return "TextFile[%s]".formatted(charset);
  }
}
