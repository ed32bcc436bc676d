package dev.mesh.task.calls;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.Tasks;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Reads the replies that handlers have given. Thread-safe. */
public interface ReplyReads {
  /** Works like {@link Tasks#request} without a wait, but sends no signal. */
  CompletionStage<Optional<Bytes>> readReply(String id, String name, String requestId);
}
