package dev.mesh.task.service;

import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TaskHandler;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The registered handlers of this peer, by kind. Thread-safe. */
public final class Handlers {
  private final Map<String, TaskHandler> byKind = new ConcurrentHashMap<>();
  private final Runnable changed;
  private volatile Set<String> kinds = Set.of();

  /**
   * @param changed a callback that runs after each registration
   */
  public Handlers(Runnable changed) {
    this.changed = changed;
  }

  /**
   * Registers the handler of a kind, and replaces an earlier one.
   *
   * @throws InvalidTaskException if {@code kind} is not a valid name
   */
  public synchronized void put(String kind, TaskHandler handler) {
    byKind.put(Task.checkKind(kind), handler);
    kinds = Set.copyOf(byKind.keySet());
    changed.run();
  }

  public Optional<TaskHandler> of(String kind) {
    return Optional.ofNullable(byKind.get(kind));
  }

  /** Returns the kinds that this peer can run now. */
  public Set<String> kinds() {
    return kinds;
  }
}
