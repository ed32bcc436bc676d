package dev.mesh.task.steps;

import dev.mesh.protocols.MeshException;

/**
 * The failure of a step that may start {@linkplain Step#atMostOnce at most once}, and whose run has
 * ended before the mesh had its outcome, or that has timed out. The work may or may not have had
 * its effect. An exact parent also gets this failure from a child that was terminated. If it ends
 * the handler of an exact kind, the task is stuck.
 */
public final class OutcomeUnknown extends MeshException {
  private static final long serialVersionUID = 1L;

  public OutcomeUnknown(String message) {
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
