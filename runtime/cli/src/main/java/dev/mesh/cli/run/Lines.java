package dev.mesh.cli.run;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.RawText;
import dev.mesh.client.TextFile;
import dev.mesh.failures.Failures;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Splits a list or a file of tasks into lines, and returns each line as soon as it has arrived.
 *
 * <p>A line of text ends with LF, CRLF or CR. A byte order mark is dropped, and tells UTF-16 from
 * other text. Blank lines are skipped. With {@code -0}, a line ends with a zero byte, and nothing
 * is dropped or skipped.
 */
final class Lines {
  /**
   * @param source the name of the file, for messages
   * @param number counts from 1, with the blank lines
   * @param text {@link RawText}
   */
  record Line(String source, long number, String text) {
    String place() {
      return source + ":" + number;
    }
  }

  /** Above the JSON of the largest task, which may need six bytes for each byte of its payload. */
  private static final int MAX_LENGTH = 2 << 20;

  /** Ctrl-Z, with which {@code copy} on Windows ends a file. */
  private static final String END_MARK = "\u001a";

  private final PushbackInputStream in;
  private final String source;
  private final boolean endsWithZero;
  private final char[] buffer = new char[8192];
  private Reader reader; // null until the encoding is known
  private boolean isUtf16;
  private int position;
  private int limit;
  private int previous;
  private long number;

  private Lines(InputStream in, String source, boolean endsWithZero) {
    this.in = new PushbackInputStream(in, 2);
    this.source = source;
    this.endsWithZero = endsWithZero;
  }

  /** Returns the lines of a text that are not blank. The caller closes {@code in}. */
  static Stream<Line> ofText(InputStream in, String source) {
    return new Lines(in, source, false)
        .all()
        .filter(line -> !line.text().isBlank() && !line.text().equals(END_MARK));
  }

  /** Returns the items between zero bytes. The caller closes {@code in}. */
  static Stream<Line> endedByZero(InputStream in, String source) {
    return new Lines(in, source, true).all();
  }

  private Stream<Line> all() {
    return Stream.generate(this::next).takeWhile(Objects::nonNull);
  }

  /** Returns the next line, or null at the end. */
  private Line next() {
    number++;
    try {
      String chars = readLine();
      if (chars == null) {
        return null;
      }
      String text = isUtf16 ? chars : RawText.of(chars.getBytes(ISO_8859_1));
      return new Line(source, number, endsWithZero ? text : TextFile.withoutMark(text));
    } catch (CharacterCodingException e) {
      throw CliException.wrongUsage(
          "%s begins like UTF-16, but does not go on so; save it as UTF-8".formatted(source));
    } catch (IOException e) {
      throw CliException.wrongUsage("cannot read '%s': %s".formatted(source, Failures.describe(e)));
    }
  }

  private String readLine() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = read(); c >= 0; c = read()) {
      boolean endsCrLf = !endsWithZero && previous == '\r' && c == '\n';
      previous = c;
      if (endsCrLf) {
        continue;
      } else if (endsWithZero ? c == 0 : c == '\n' || c == '\r') {
        return line.toString();
      } else if (c == 0) {
        throw refusal(
            "has a zero byte; give -0 for a list from 'find -print0', and save UTF-16, UTF-32 or a workbook as text in UTF-8");
      } else if (line.length() == MAX_LENGTH) {
        throw refusal(
            "is longer than %d bytes; put each input on a line of its own".formatted(MAX_LENGTH));
      }
      line.append((char) c);
    }
    return line.isEmpty() ? null : line.toString();
  }

  private int read() throws IOException {
    if (reader == null) {
      isUtf16 = !endsWithZero && beginsLikeUtf16();
      reader = new InputStreamReader(in, (isUtf16 ? UTF_16 : ISO_8859_1).newDecoder());
    }
    if (position == limit) {
      position = 0;
      limit = reader.read(buffer);
    }
    return limit < 0 ? -1 : buffer[position++];
  }

  private boolean beginsLikeUtf16() throws IOException {
    int first = in.read();
    int second = first >= 0xFE ? in.read() : -1;
    if (second >= 0) {
      in.unread(second);
    }
    if (first >= 0) {
      in.unread(first);
    }
    return second >= 0xFE && second != first;
  }

  private CliException refusal(String problem) {
    return CliException.wrongUsage("%s:%d: this line %s".formatted(source, number, problem));
  }
}
