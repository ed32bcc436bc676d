package dev.mesh.task.replay;

/** Code of a handler. */
public interface HandlerWork<T, E extends Throwable> {
  T call() throws E;
}
