package dev.mesh.protocols.pbft.message;

/** Thrown for a message that no correct participant would send. */
public final class InvalidMessageException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public InvalidMessageException(String reason) {
    super(reason, null, false, false);
  }
}
