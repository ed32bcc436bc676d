package dev.mesh.task.replay.calls;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.steps.Undo;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Tells an undo about its call. It reads the key and the result only when the undo asks, which may
 * be inside a step.
 */
record UndoneCall<T>(Supplier<String> lazyKey, Optional<Bytes> stored, Handles.Handle<T> handle)
    implements Undo.Was<T> {
  @Override
  public String key() {
    return lazyKey.get();
  }

  @Override
  public Optional<T> result() {
    return stored.map(handle::valueOf);
  }
}
