package dev.mesh.task.calls;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.Tasks;
import dev.mesh.task.data.OutgoingSignal;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The two halves of {@link Tasks#request}, for the HTTP server. Thread-safe. */
public interface ReplyReads {
  CompletionStage<Tasks.Signalled> sendRequest(OutgoingSignal request);

  /** Waits for a reply. Ignores this peer's {@code MESH_COMPAT}, because a client has its own. */
  CompletionStage<Optional<Bytes>> awaitReply(OutgoingSignal request, Duration wait);
}
