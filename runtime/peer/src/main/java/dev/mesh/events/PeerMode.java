package dev.mesh.events;

/** The operating mode of a peer, which determines whether it serves reads and writes. */
public enum PeerMode {
  /** The peer is starting, or is rejoining its mesh; it does not serve tasks yet. */
  STARTING("starting"),
  /** The peer reaches a majority: it reads and writes. */
  NORMAL("ok"),
  /**
   * The peer refuses writes, because it reaches no majority or its disk is full. Its reads may be
   * stale.
   */
  READ_ONLY("read-only");

  private final String text;

  PeerMode(String text) {
    this.text = text;
  }

  /** Returns the mode as HTTP, events and logs show it. */
  public String text() {
    return text;
  }
}
