package dev.mesh.task.calls;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.Tasks;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Reads the replies that handlers have given. Thread-safe. */
public interface ReplyReads {
  /** Works like {@link Tasks#request} without a wait, but sends no signal. */
  CompletionStage<Optional<Bytes>> readReply(String id, String name, String requestId);

  /**
   * Works like {@link Tasks#request}, but ignores this peer's {@code MESH_COMPAT}, because a client
   * has its own.
   */
  CompletionStage<Optional<Bytes>> requestForClient(
      String id, String name, String requestId, byte[] value, Duration wait);
}
