package dev.mesh.protocols.swarm;

/** A swarm has refused a change. The message says why, and what to do. */
public final class SwarmException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public SwarmException(String message) {
    super(message);
  }
}
