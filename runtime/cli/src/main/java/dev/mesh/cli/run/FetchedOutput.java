package dev.mesh.cli.run;

import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMemory;
import dev.mesh.client.RemoteMesh;
import dev.mesh.failures.Failures;
import dev.mesh.memory.Transaction;
import dev.mesh.task.builtin.Spool;
import dev.mesh.task.builtin.StoredOutput;
import java.io.IOException;
import java.util.Iterator;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * The output of a command, moved from the shared memory to this machine.
 *
 * @param loss why the output could not be moved
 */
record FetchedOutput(StoredOutput stored, Spool bytes, Optional<String> loss)
    implements AutoCloseable {
  private static final int HEAP_BYTES = 8 * 1024;
  private static final int PIECE_BYTES = 64 * 1024;

  /** Reads the chunks of a task, and then deletes them. */
  static FetchedOutput fetch(MeshClient client, String id, StoredOutput stored) {
    RemoteMemory memory = new RemoteMesh(client).memory(StoredOutput.namespace(id));
    Spool bytes = new Spool(HEAP_BYTES);
    Optional<String> loss = Optional.empty();
    try {
      for (int i = 0; i < stored.chunks(); i++) {
        Optional<RemoteMemory.Entry> entry = memory.get(stored.key(i));
        if (entry.isEmpty()) {
          return new FetchedOutput(
              stored,
              bytes,
              Optional.of(
                  "the mesh no longer has its output, which was printed before or has expired; run the command as a new task"));
        }
        byte[] chunk = entry.get().value().toArray();
        bytes.append(chunk, 0, chunk.length);
      }
      delete(memory, stored);
    } catch (IOException e) {
      loss = Optional.of("its output does not fit into a temporary file: " + Failures.describe(e));
    } catch (ClientException e) {
      bytes.close();
      throw e;
    }
    return new FetchedOutput(stored, bytes, loss);
  }

  private static void delete(RemoteMemory memory, StoredOutput stored) {
    try {
      for (int first = 0; first < stored.chunks(); first += Transaction.MAX_SIZE) {
        RemoteMemory.Transaction deletes = RemoteMemory.Transaction.empty();
        for (int i = first; i < Math.min(stored.chunks(), first + Transaction.MAX_SIZE); i++) {
          deletes = deletes.delete(stored.key(i));
        }
        memory.commit(deletes);
      }
    } catch (ClientException e) {
      // the chunks expire
    }
  }

  Iterator<byte[]> stdout() {
    return pieces(0, stored.stdoutBytes());
  }

  Iterator<byte[]> stderr() {
    return pieces(stored.stdoutBytes(), stored.bytes());
  }

  private Iterator<byte[]> pieces(long from, long to) {
    return LongStream.iterate(from, at -> at < to, at -> at + PIECE_BYTES)
        .mapToObj(at -> bytes.read(at, (int) Math.min(PIECE_BYTES, to - at)))
        .iterator();
  }

  @Override
  public void close() {
    bytes.close();
  }
}
