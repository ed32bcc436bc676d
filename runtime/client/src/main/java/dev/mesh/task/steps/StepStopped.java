package dev.mesh.task.steps;

import dev.mesh.protocols.MeshException;

/**
 * The final failure of a step that its handler has {@linkplain Pending#cancel cancelled}, and that
 * has not returned. A try may have had a part of its effect.
 */
public final class StepStopped extends MeshException {
  private static final long serialVersionUID = 1L;

  public StepStopped(String message) {
    super(message);
  }

  @Override
  public boolean outcomeKnown() {
    return false;
  }

  @Override
  public boolean isTemporary() {
    return false;
  }
}
