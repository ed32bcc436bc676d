package dev.mesh.task.replay;

import dev.mesh.json.MeshJson;
import dev.mesh.json.UnknownFields;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.workflow.Values;
import java.lang.reflect.Type;
import java.util.Optional;

/** A run's copy of its key's state. A new value leaves only with the end of the run. */
final class KeyState {

  private final RunHistory history;
  private final RunEnd end;
  private Optional<Bytes> next = Optional.empty();

  KeyState(RunHistory history, RunEnd end) {
    this.history = history;
    this.end = end;
  }

  private Bytes stored() {
    return history
        .find(EntryKind.KEY)
        .orElseThrow(
            () ->
                end.refuse(
                    "the handler uses the state of a key, but its task has no key; submit the task with one"))
        .value();
  }

  <T> Optional<T> read(Type type) {
    byte[] bytes = next.orElse(stored()).toArray();
    if (bytes.length == 0) {
      return Optional.empty();
    }
    try {
      T value = Values.isJson(type) ? MeshJson.read(bytes, type) : Values.read(bytes, type);
      if (Values.isJson(type)) {
        UnknownFields.checkNoneIsRenamed(bytes, value);
      }
      return Optional.ofNullable(value);
    } catch (IllegalArgumentException e) {
      throw end.wrongVersion("the handler cannot use the state of its key: " + e.getMessage());
    }
  }

  /** Sets the next state; null removes it. */
  void write(Object value) {
    Bytes unused = stored(); // refuses a task without a key
    try {
      next =
          Optional.of(
              value == null ? Bytes.EMPTY : Bytes.wrap(Values.write(value, value.getClass())));
    } catch (IllegalArgumentException e) {
      throw end.refuse("the handler sets the state of its key, but the mesh " + e.getMessage());
    }
    if (next.get().length() > History.MAX_VALUE_BYTES) {
      throw end.refuse(
          "the state of the key has %d bytes, more than %d; store it elsewhere and keep its name"
              .formatted(next.get().length(), History.MAX_VALUE_BYTES));
    }
  }

  /** Returns the request that must go with a result, if the state has changed. */
  Optional<StepRequest> change() {
    return next.filter(it -> !it.equals(stored()))
        .map(it -> UnsentRequests.store(EntryKind.NEXT_KEY_STATE.entry(), it));
  }
}
