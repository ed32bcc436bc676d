package dev.mesh.task.replay.host;

/** Code of a handler. */
public interface HandlerWork<T, E extends Throwable> {
  T call() throws E;
}
