package dev.mesh.task;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.json.MeshJson;
import dev.mesh.protocols.Bytes;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A key of tasks at one moment, see {@link Task#key}. Immutable.
 *
 * @param state what the key's last completed task has left; empty if there is no state
 * @param head the id of the task that has the key; empty if the key is idle
 * @param blocked whether the head has failed, so that no task runs until it is retried or skipped
 * @param waiting the number of tasks behind the head
 * @param next the ids of the first 20 of these tasks, in their order
 * @param expires when the state of the idle key is removed, see {@link Task#keyTtl}
 */
public record KeyStatus(
    String key,
    Optional<Bytes> state,
    Optional<String> head,
    boolean blocked,
    long waiting,
    List<String> next,
    Optional<Instant> expires) {

  public KeyStatus {
    next = List.copyOf(next);
  }

  /**
   * Returns the state as an object.
   *
   * @throws IllegalArgumentException if the state is not JSON of this type
   */
  public <T> Optional<T> stateAs(Class<T> type) {
    return state.map(
        it -> type == byte[].class ? type.cast(it.toArray()) : MeshJson.read(it.toArray(), type));
  }

  /** Returns the state as a generic type, such as a list of records. */
  public <T> Optional<T> stateAs(TypeReference<T> type) {
    return state.map(it -> MeshJson.read(it.toArray(), type.getType()));
  }
}
