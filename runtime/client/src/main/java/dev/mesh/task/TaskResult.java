package dev.mesh.task;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.json.MeshJson;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.util.Optional;

/**
 * The result of a completed task. A task has at most one result.
 *
 * @param peer the peer that ran the task
 * @param attempt the number of the attempt, from 1
 */
public record TaskResult(String id, Bytes value, Optional<PeerId> peer, int attempt) {

  /**
   * Returns the result of a {@link TypedHandler} as an object.
   *
   * @throws IllegalArgumentException if the result is not JSON of this type
   */
  public <T> T as(Class<T> type) {
    return MeshJson.read(value.toArray(), type);
  }

  /** Returns the result of a {@link TypedHandler} as a generic type, such as a list of records. */
  public <T> T as(TypeReference<T> type) {
    return MeshJson.read(value.toArray(), type.getType());
  }
}
