package dev.mesh.cli.run;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Console;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import dev.mesh.memory.Transaction;
import dev.mesh.persistence.Failures;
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
    String path = "/v1/memory/" + Urls.encode(StoredOutput.namespace(id));
    Spool bytes = new Spool(HEAP_BYTES);
    Optional<String> loss = Optional.empty();
    try {
      for (int i = 0; i < stored.chunks(); i++) {
        byte[] chunk = client.read(path + "/" + stored.key(i)).body();
        bytes.append(chunk, 0, chunk.length);
      }
      delete(client, path, stored);
    } catch (IOException e) {
      loss = Optional.of("its output does not fit into a temporary file: " + Failures.describe(e));
    } catch (ClientException e) {
      if (e.reason() != ClientException.Reason.NOT_FOUND) {
        bytes.close();
        throw e;
      }
      loss =
          Optional.of(
              "the mesh no longer has its output, which was printed before or has expired; run the command as a new task");
    }
    return new FetchedOutput(stored, bytes, loss);
  }

  private static void delete(MeshClient client, String path, StoredOutput stored) {
    try {
      for (int first = 0; first < stored.chunks(); first += Transaction.MAX_SIZE) {
        ObjectNode transaction = Console.MAPPER.createObjectNode();
        ArrayNode writes = transaction.putArray("write");
        for (int i = first; i < Math.min(stored.chunks(), first + Transaction.MAX_SIZE); i++) {
          writes.addObject().put("key", stored.key(i)).put("delete", true);
        }
        client.post(path, transaction);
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
