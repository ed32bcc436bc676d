package dev.mesh.client;

/** A key file cannot be used. The message says why, and what to do. */
public final class KeyFileException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public KeyFileException(String message) {
    super(message);
  }
}
