package dev.mesh.peer.join;

/**
 * The failure of a peer that can never join its mesh. The message has the values and the remedy.
 */
public final class JoinException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public JoinException(String why) {
    super("this peer cannot join its mesh: " + why);
  }
}
