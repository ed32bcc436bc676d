package dev.mesh.testkit.sagas;

import java.util.List;

/**
 * A request to the {@link Bank}.
 *
 * @param key the idempotency key
 * @param items one, except for a refund
 */
public record Transfer(Type type, Origin origin, String key, List<String> items) {

  public enum Type {
    /** Counts once for each key. */
    BOOK,
    /** Counts each time. */
    PAY,
    /** Takes back whatever was booked under the key, and closes that key. */
    RELEASE,
    /** Takes back the items of a completed child, without a look at the books. */
    REFUND
  }

  /**
   * The call that a transfer makes or undoes.
   *
   * @param scope changes with each {@code unwind} and {@code continueAsNew}
   * @param rank the number of waits before the call
   */
  public record Origin(String task, boolean isExact, String scope, int rank) {}

  public boolean isUndo() {
    return type == Type.RELEASE || type == Type.REFUND;
  }

  @Override
  public String toString() {
    return type + " " + items + " by " + origin.task();
  }
}
