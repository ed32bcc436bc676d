package dev.mesh.task.steps;

import dev.mesh.protocols.MeshException;

/**
 * Tells a handler that its task was cancelled or has expired. The handler gets this exception once,
 * from the step or the wait that it had reached. Steps in its {@code catch} and {@code finally}
 * blocks then run as usual, and are as durable as any others. With a sticky cancel, only the calls
 * inside {@code uncancellable} run, and all others throw this exception again.
 *
 * <p>The handler of an exact kind gets this exception only when its steps and attached children
 * have ended.
 */
public final class Cancelled extends MeshException {
  private static final long serialVersionUID = 1L;

  public Cancelled(String message) {
    super(message);
  }

  @Override
  public boolean outcomeKnown() {
    return true;
  }

  @Override
  public boolean isTemporary() {
    return false;
  }
}
