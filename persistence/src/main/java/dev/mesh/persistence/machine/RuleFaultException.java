package dev.mesh.persistence.machine;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.protocols.UnreadableCommandException;

/**
 * A rule of a {@link StateMachine} has thrown. That is a defect of this program: the stored data is
 * sound, and a copy of another replica would meet the same rule.
 */
public final class RuleFaultException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  private final long index;

  private RuleFaultException(long index, RuntimeException cause) {
    super("entry %s has failed: %s".formatted(index, cause), cause);
    this.index = index;
  }

  /**
   * Returns the exception that stands for a failure of a machine at an entry. A failure of the
   * store, and a command that this build cannot read, stay as they are.
   */
  public static RuntimeException of(long index, RuntimeException thrown) {
    boolean hasOtherCause =
        thrown instanceof RuleFaultException
            || thrown instanceof UnreadableCommandException
            || Failures.find(thrown, StoreException.class).isPresent();
    return hasOtherCause ? thrown : new RuleFaultException(index, thrown);
  }

  /** Returns the index of the log entry. */
  public long index() {
    return index;
  }
}
