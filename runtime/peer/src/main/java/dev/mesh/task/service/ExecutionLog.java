package dev.mesh.task.service;

import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;

/**
 * A file with a line {@code task-id attempt token time} for each start of a handler, to check what
 * ran and how often. Each line is written before the handler starts, without an fsync: it survives
 * a crash of the process, but not of the machine. Thread-safe.
 */
public final class ExecutionLog implements AutoCloseable {
  private final FileChannel file;

  /** Opens {@code path} for appending, and creates the file and its folder if they are missing. */
  public ExecutionLog(Path path) {
    try {
      Path folder = path.toAbsolutePath().getParent();
      if (folder != null) {
        Files.createDirectories(folder);
      }
      file =
          FileChannel.open(
              path, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write mesh.tasks.execution-log " + path, e);
    }
  }

  void started(AwardedTask award, Instant time) {
    String line = award.id() + " " + award.attempt() + " " + award.token() + " " + time + "\n";
    ByteBuffer bytes = ByteBuffer.wrap(line.getBytes(StandardCharsets.UTF_8));
    synchronized (this) {
      try {
        while (bytes.hasRemaining()) {
          file.write(bytes);
        }
      } catch (IOException e) {
        throw new UncheckedIOException("cannot write the execution log", e);
      }
    }
  }

  @Override
  public void close() {
    try {
      file.close();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot close the execution log", e);
    }
  }
}
