package dev.mesh.task.failure;

import java.util.Optional;

/**
 * The failure of another task. If a child fails with this as its direct cause, its parent gets the
 * other task's exception. That exception may be of any program or language, so it stays an entry.
 */
public final class RelayedFailure extends Exception {
  private static final long serialVersionUID = 1L;

  /** Empty if the other task has noted no exception. */
  private final String entry;

  public RelayedFailure(Optional<String> entry) {
    super("another task has ended without a result", null, false, false);
    this.entry = entry.orElse("");
  }

  /** Returns the other task's exception, in the form of {@link FailureEntries}. */
  public Optional<String> entry() {
    return Optional.of(entry).filter(it -> !it.isEmpty());
  }
}
