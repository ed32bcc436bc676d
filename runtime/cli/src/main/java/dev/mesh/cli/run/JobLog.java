package dev.mesh.cli.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.RawText;
import dev.mesh.cli.client.TaskText;
import dev.mesh.client.TextFile;
import dev.mesh.failures.Failures;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file of {@code --joblog}: a line for each task that has run, with the columns of GNU
 * parallel. Either program can resume from the other's file. Each line is written at once.
 */
final class JobLog implements AutoCloseable {
  private static final String HEADER =
      "Seq\tHost\tStarttime\tJobRuntime\tSend\tReceive\tExitval\tSignal\tCommand";

  /** The beginning of an entry. */
  private static final Pattern ENTRY = Pattern.compile("([0-9]{1,18})\t(?:[^\t]*\t){7}");

  private static final int MAX_READ_CHARS = 500;
  private static final int SIGTERM = 15;

  private final String name;
  private final Path file;
  private final boolean appends;

  /** The numbers that are in the file, as ranges from first to last. Only gaps take memory. */
  private final NavigableMap<Long, Long> logged = new TreeMap<>();

  /** The length of the file without a last line that was cut; negative if no line was cut. */
  private long wholeBytes = -1;

  /** The encoding of the file. An editor or a shell may have changed it since the last run. */
  private Charset charset = UTF_8;

  private OutputStream out;

  /**
   * Reads the file if the run resumes, and changes nothing.
   *
   * @param name the path, after a {@code +} to append
   */
  JobLog(String name, boolean resumes) {
    this.name = name.startsWith("+") ? name.substring(1) : name;
    this.file = RawText.path(this.name);
    this.appends = resumes || name.startsWith("+");
    if (this.name.equals("-")) {
      throw CliException.wrongUsage("--joblog - is not supported; name a file, or /dev/stderr");
    } else if (appends && Files.isRegularFile(file) && (resumes || Files.isReadable(file))) {
      try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
        in.mark(2);
        charset = TextFile.charsetOf(in.readNBytes(2));
        in.reset();
        if (resumes) {
          read(in);
        }
      } catch (IOException e) {
        throw failure(ExitCode.WRONG_USAGE, "read", e);
      }
    }
  }

  private void read(InputStream in) throws IOException {
    byte[] lineEnd = "\n".getBytes(charset);
    byte[] next = new byte[lineEnd.length];
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    long position = 0;
    long lineStart = 0;
    for (int count; (count = in.readNBytes(next, 0, next.length)) > 0; ) {
      position += count;
      if (count == next.length && Arrays.equals(next, lineEnd)) {
        readLine(TextFile.withoutMark(line.toString(charset)), lineStart == 0);
        line.reset();
        lineStart = position;
      } else if (line.size() < MAX_READ_CHARS * next.length) {
        line.write(next, 0, count);
      }
    }
    if (lineStart == 0 && !HEADER.startsWith(TextFile.withoutMark(line.toString(charset)))) {
      throw notALog();
    }
    wholeBytes = lineStart < position ? lineStart : -1;
  }

  /** Skips later lines that are no entries: GNU parallel logs commands with line breaks. */
  private void readLine(String line, boolean isFirst) {
    Matcher entry = ENTRY.matcher(line);
    if (entry.lookingAt()) {
      add(Long.parseLong(entry.group(1)));
    } else if (isFirst && !line.strip().equals(HEADER)) {
      throw notALog();
    }
  }

  private CliException notALog() {
    return CliException.wrongUsage(
        "'%s' is not a job log; give --joblog the file of the earlier run".formatted(name));
  }

  private void add(long number) {
    if (!has(number)) {
      long first = has(number - 1) ? logged.floorKey(number) : number;
      Long last = logged.remove(number + 1);
      logged.put(first, last == null ? number : last);
    }
  }

  /** Returns whether the run resumes, and the earlier runs have logged this input. */
  boolean has(long number) {
    Map.Entry<Long, Long> range = logged.floorEntry(number);
    return range != null && number <= range.getValue();
  }

  /** Opens the file for writing. */
  synchronized void open() {
    try {
      if (wholeBytes >= 0) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
          channel.truncate(wholeBytes);
        }
      }
      out =
          appends
              ? Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)
              : Files.newOutputStream(file);
      if (!appends || Files.size(file) == 0) {
        out.write((HEADER + "\n").getBytes(charset));
      }
    } catch (IOException e) {
      throw failure(ExitCode.WRONG_USAGE, "write", e);
    }
  }

  /**
   * Adds the line of a task.
   *
   * @param task the ended task with its history, which has the times
   * @param exitCode 0 if the task has succeeded
   */
  synchronized void write(long number, String command, TaskView task, int exitCode) {
    Instant start = null;
    Instant end = Instant.now();
    for (TaskView.Entry step : task.history()) {
      end = step.time();
      start = step.status() == TaskStatus.RUNNING ? end : start;
    }
    start = start == null ? end : start;
    boolean hasTimedOut = CommandResult.failure(task).hasTimedOut();
    String line =
        String.format(
            Locale.ROOT,
            "%d\t%s\t%.3f\t%10.3f\t0\t%d\t%d\t%d\t%s\n",
            number,
            TaskText.orDash(task.peer()),
            start.toEpochMilli() / 1e3,
            Duration.between(start, end).toMillis() / 1e3,
            CommandResult.stdoutBytes(task),
            hasTimedOut ? -1 : exitCode,
            hasTimedOut ? SIGTERM : 0,
            command);
    try {
      out.write(line.getBytes(charset));
    } catch (IOException e) {
      throw failure(ExitCode.FAILED, "write", e);
    }
  }

  @Override
  public synchronized void close() {
    try {
      if (out != null) {
        out.close();
      }
    } catch (IOException e) {
      throw failure(ExitCode.FAILED, "write", e);
    }
  }

  private CliException failure(int exitCode, String verb, IOException e) {
    return new CliException(
        exitCode, "cannot %s the job log '%s': %s".formatted(verb, name, Failures.describe(e)));
  }
}
