package dev.mesh.persistence.replicated;

/**
 * The earlier name of the failure of a call to an application's state machine.
 *
 * @deprecated use {@link dev.mesh.persistence.ReplicatedLogException}
 */
@Deprecated
public class ReplicatedLogException extends dev.mesh.persistence.ReplicatedLogException {
  private static final long serialVersionUID = 1L;

  public ReplicatedLogException(Reason reason, String message) {
    super(reason, message);
  }

  /** Shows the present name, so that logs do not lead readers to the deprecated one. */
  @Override
  @SuppressWarnings("OverrideThrowableToString")
  public String toString() {
    return dev.mesh.persistence.ReplicatedLogException.class.getName() + ": " + getMessage();
  }
}
