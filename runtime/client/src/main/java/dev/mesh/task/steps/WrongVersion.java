package dev.mesh.task.steps;

import dev.mesh.protocols.MeshException;

/**
 * Says that this version of the code cannot run a task. The mesh offers the task to the other
 * workers without using up its retries. If none of them can run it, the task fails with this
 * message and keeps its history, so that it can be retried after a fix.
 */
public final class WrongVersion extends MeshException {
  private static final long serialVersionUID = 1L;

  public WrongVersion(String message) {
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
