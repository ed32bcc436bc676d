package dev.mesh.gossip;

/** An entry was not published, or it is unknown whether it was; the message says why. */
public final class GossipException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public GossipException(String message) {
    super(message);
  }
}
