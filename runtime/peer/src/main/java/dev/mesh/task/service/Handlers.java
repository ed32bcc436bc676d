package dev.mesh.task.service;

import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The registered handlers of this peer, by kind. Thread-safe. */
public final class Handlers {
  private final Map<String, TaskHandler> byKind = new ConcurrentHashMap<>();
  private final Set<String> builtIn = ConcurrentHashMap.newKeySet();
  private final Runnable changed;
  private final Interceptors interceptors;
  private volatile Set<String> kinds = Set.of();
  private volatile Map<String, Integer> ownSlots = Map.of();

  /**
   * @param changed a callback that runs after each registration
   */
  public Handlers(Runnable changed, Interceptors interceptors) {
    this.interceptors = interceptors;
    this.changed = changed;
  }

  /**
   * Registers the handler of a kind, and replaces an earlier one.
   *
   * @throws InvalidTaskException if {@code kind} is not a valid name
   */
  public synchronized void put(String kind, TaskHandler handler) {
    byKind.put(Task.checkKind(kind), handler);
    builtIn.remove(kind);
    kinds = Set.copyOf(byKind.keySet());
    ownSlots =
        byKind.values().stream()
            .flatMap(
                it -> it instanceof KindHandler<?, ?> typed ? Stream.of(typed.kind()) : Stream.of())
            .collect(Collectors.toUnmodifiableMap(Kind::name, Kind::concurrency));
    changed.run();
  }

  /** Registers a handler of the mesh itself. */
  public synchronized void putBuiltIn(String kind, TaskHandler handler) {
    put(kind, handler);
    builtIn.add(kind);
  }

  boolean isBuiltIn(String kind) {
    return builtIn.contains(kind);
  }

  /** Returns the interceptors for the runs of a kind. Those of the mesh's own kinds have none. */
  Interceptors interceptorsOf(String kind) {
    return isBuiltIn(kind) ? new Interceptors() : interceptors;
  }

  public Optional<TaskHandler> of(String kind) {
    return Optional.ofNullable(byKind.get(kind));
  }

  /** Returns the kinds that this peer can run now. */
  public Set<String> kinds() {
    return kinds;
  }

  /** Returns the number of slots of each kind that has its own. */
  Map<String, Integer> ownSlots() {
    return ownSlots;
  }
}
