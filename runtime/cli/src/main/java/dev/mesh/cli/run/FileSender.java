package dev.mesh.cli.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Pause;
import dev.mesh.cli.client.RawText;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMemory;
import dev.mesh.client.RemoteMesh;
import dev.mesh.failures.Failures;
import dev.mesh.task.json.NewTask;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Copies the input files of tasks into the shared memory, for {@code mesh run --send}. Each file is
 * stored as chunks in a separate namespace. The peer that runs the task reads the chunks from
 * there. Thread-safe.
 */
final class FileSender {
  private static final int CHUNK_BYTES = 192 * 1024;
  private static final int MAX_FILE_BYTES = 64 << 20;
  private static final long POLL_MILLIS = 100;

  /**
   * The maximum total number of chunks stored for tasks that have not ended. The same limit applies
   * separately to tasks that ended without success. Their chunks are kept so that {@code mesh run
   * --failed} can run these tasks again.
   */
  private static final int MAX_CHUNKS = MAX_FILE_BYTES / CHUNK_BYTES + 1;

  /** The lifetime of each chunk, in case this process ends before it can delete the chunk. */
  private static final Duration CHUNK_TTL = Duration.ofDays(1);

  private final MeshClient client;
  private final Semaphore room = new Semaphore(MAX_CHUNKS);

  /** The number of chunks sent for each task that has not ended, by task id. */
  private final Map<String, Integer> sent = new ConcurrentHashMap<>();

  /** The tasks that ended without success and whose chunks are kept, oldest first. */
  private final Deque<FailedTask> failed = new ArrayDeque<>();

  private int failedChunks;

  private record FailedTask(String id, int chunks) {}

  FileSender(MeshClient client) {
    this.client = client;
  }

  /**
   * Sends the file of a task, and adds a reference to the file to the task's payload. Waits until
   * the file fits within {@link #MAX_CHUNKS}.
   *
   * @param whileWaiting called now and then during the wait; may throw to end the wait
   */
  void send(ObjectNode task, Path file, Runnable whileWaiting) {
    String id = NewTask.idOf(task);
    int chunks = chunks(file);
    try {
      while (!room.tryAcquire(chunks, POLL_MILLIS, TimeUnit.MILLISECONDS)) {
        whileWaiting.run();
      }
      sent.put(id, chunks);
    } catch (InterruptedException e) {
      throw Pause.interrupted();
    }
    try (InputStream in = Files.newInputStream(file)) {
      for (int i = 0; i < chunks; i++) {
        memory(id).putOwn(Integer.toString(i), in.readNBytes(CHUNK_BYTES), CHUNK_TTL);
      }
    } catch (IOException e) {
      throw cannotRead(file, e);
    }
    task.withObjectProperty("payload")
        .putObject("file")
        .put("namespace", namespace(id))
        .put("chunks", chunks)
        .set("name", RawText.json(Template.fileName(RawText.of(file))));
  }

  private static int chunks(Path file) {
    long bytes;
    try {
      bytes = Files.size(file);
    } catch (IOException e) {
      throw cannotRead(file, e);
    }
    if (bytes > MAX_FILE_BYTES) {
      throw CliException.wrongUsage(
          "'%s' has %d bytes, and --send carries files of up to %d bytes; put the file where all peers can read it"
              .formatted(RawText.of(file), bytes, MAX_FILE_BYTES));
    }
    return (int) ((bytes + CHUNK_BYTES - 1) / CHUNK_BYTES);
  }

  private static CliException cannotRead(Path file, IOException e) {
    return new CliException(
        ExitCode.FAILED, "cannot read '%s': %s".formatted(RawText.of(file), Failures.describe(e)));
  }

  /**
   * Makes room for other files after a task has ended. If the task completed, deletes its file.
   * Otherwise keeps the file for a retry, until later failures need the space.
   */
  void ended(String id, boolean completed) {
    Integer chunks = sent.remove(id);
    if (chunks == null) {
      return;
    }
    room.release(chunks);
    if (completed) {
      delete(id, chunks);
    } else {
      keep(new FailedTask(id, chunks));
    }
  }

  private synchronized void keep(FailedTask task) {
    failed.add(task);
    failedChunks += task.chunks();
    while (failedChunks > MAX_CHUNKS) {
      FailedTask oldest = failed.remove();
      failedChunks -= oldest.chunks();
      delete(oldest.id(), oldest.chunks());
    }
  }

  private void delete(String id, int chunks) {
    for (int i = 0; i < chunks; i++) {
      try {
        memory(id).delete(Integer.toString(i));
      } catch (ClientException e) {
        return; // the chunks will expire
      }
    }
  }

  private static String namespace(String id) {
    return "file-" + id;
  }

  private RemoteMemory memory(String id) {
    return new RemoteMesh(client).memory(namespace(id));
  }
}
