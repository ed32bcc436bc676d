package dev.mesh.client;

import dev.mesh.protocols.MeshException;

/** A key file cannot be used. The message says why, and what to do. */
public final class KeyFileException extends MeshException {
  private static final long serialVersionUID = 1L;

  public KeyFileException(String message) {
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
