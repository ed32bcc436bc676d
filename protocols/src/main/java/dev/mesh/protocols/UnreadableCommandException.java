package dev.mesh.protocols;

/**
 * A replica cannot read a committed command in full, usually because a later build has written the
 * command. The replica stops before the command and keeps its data, so that a build that knows the
 * command can go on from there.
 *
 * <p>The message says only what is wrong; the replica's host adds the remedy.
 */
public final class UnreadableCommandException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public UnreadableCommandException(String message) {
    super(message);
  }

  public UnreadableCommandException(String message, Throwable cause) {
    super(message, cause);
  }
}
