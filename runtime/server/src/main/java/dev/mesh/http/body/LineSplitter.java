package dev.mesh.http.body;

import dev.mesh.protocols.Bytes;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Splits a stream of bytes into lines and drops blank lines. A line that is too long is reported
 * without its content, and the following lines are read as usual. Holds at most one line in memory.
 * Not thread-safe.
 */
public final class LineSplitter {
  private final int maxLine;
  private ByteArrayOutputStream line = new ByteArrayOutputStream();
  private boolean tooLong;
  private long number = 1;

  /**
   * @param maxLine the maximum size of a line in bytes, without its line feed
   */
  public LineSplitter(int maxLine) {
    this.maxLine = maxLine;
  }

  /** Reads the next chunk and returns the lines that end in it. */
  public List<Line> feed(byte[] bytes) {
    List<Line> lines = new ArrayList<>();
    int start = 0;
    for (int i = 0; i < bytes.length; i++) {
      if (bytes[i] == '\n') {
        take(bytes, start, i);
        start = i + 1;
        end(lines);
      }
    }
    take(bytes, start, bytes.length);
    return lines;
  }

  /** Returns the size of the line that has not ended yet. */
  public int heldBytes() {
    return line.size();
  }

  private void take(byte[] bytes, int from, int to) {
    tooLong |= line.size() + (to - from) > maxLine;
    if (tooLong) {
      line = new ByteArrayOutputStream();
    } else {
      line.write(bytes, from, to - from);
    }
  }

  private void end(List<Line> lines) {
    if (tooLong) {
      lines.add(new Line(number, Optional.empty()));
    } else {
      Bytes content = Bytes.wrap(line.toByteArray());
      if (!isBlank(content)) {
        lines.add(new Line(number, Optional.of(content)));
      }
    }
    line = new ByteArrayOutputStream();
    tooLong = false;
    number++;
  }

  private static boolean isBlank(Bytes bytes) {
    for (int i = 0; i < bytes.length(); i++) {
      if (" \t\r".indexOf(bytes.at(i)) < 0) {
        return false;
      }
    }
    return true;
  }

  /**
   * A line of the stream.
   *
   * @param number the line's number, counted from 1 and including blank lines
   * @param content the line's bytes; empty if the line is too long
   */
  public record Line(long number, Optional<Bytes> content) {}
}
