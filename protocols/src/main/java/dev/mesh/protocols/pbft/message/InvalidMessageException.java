package dev.mesh.protocols.pbft.message;

/** A message is one that no correct participant sends. */
public final class InvalidMessageException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  InvalidMessageException(String reason) {
    super(reason, null, false, false);
  }
}
