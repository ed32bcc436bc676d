package dev.mesh.task.replay.flow;

import dev.mesh.task.replay.history.Awaitable;
import java.util.List;
import java.util.Optional;

/**
 * The rules of a cancel that depend on the mode of a run. {@link ExactCancels} has those of an
 * exact run. An instance serves one run, and is used by one thread at a time.
 */
public interface CancelRules {
  /**
   * Enters the border for a call at which the cancel is due.
   *
   * @param awaited the outcomes of which the call needs one
   * @param ofCall all outcomes that the call waits for
   * @return whether the call gets an outcome in place of the cancel
   */
  boolean beforeCancel(String call, List<Awaitable> awaited, List<Awaitable> ofCall)
      throws InterruptedException;

  /** Stores what follows the entry {@code cancelled:}. */
  default void afterStoring() throws InterruptedException {}

  /** Meets what follows the entry {@code cancelled:}. */
  default void afterReplaying() {}

  /** Returns the position of the result or the failure that a wait gets while the cancel is due. */
  Optional<Integer> positionDespiteCancel(
      Awaitable awaited, Optional<Integer> result, Optional<Integer> failure);

  /** Returns whether the call has got its result between the cancel and the cancel's delivery. */
  boolean hasSettledWithResult(Awaitable call);

  /** Returns whether later calls throw the delivered cancel again. */
  boolean isSticky();

  /** Returns whether a cancel that comes now would be sticky. */
  boolean wantsSticky();

  /** Does the handler's call {@code stickyCancel}. */
  default void makeSticky() {}
}
