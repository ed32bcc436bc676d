package dev.mesh.gossip;

import dev.mesh.protocols.MeshException;

/** An entry was not published, or it is unknown whether it was; the message says why. */
public final class GossipException extends MeshException {
  private static final long serialVersionUID = 1L;

  private final boolean outcomeKnown;
  private final boolean isTemporary;

  /** Creates the exception for an entry that gossip has refused. */
  public GossipException(String message) {
    this(message, true, false);
  }

  private GossipException(String message, boolean outcomeKnown, boolean isTemporary) {
    super(message);
    this.outcomeKnown = outcomeKnown;
    this.isTemporary = isTemporary;
  }

  /** Returns the exception for a call that gossip has not answered. */
  public static GossipException unavailable(String message, boolean outcomeKnown) {
    return new GossipException(message, outcomeKnown, true);
  }

  @Override
  public boolean outcomeKnown() {
    return outcomeKnown;
  }

  @Override
  public boolean isTemporary() {
    return isTemporary;
  }
}
