package dev.mesh.task.replay.flow;

import dev.mesh.task.replay.history.Awaitable;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * One call of a handler that waits.
 *
 * @param call the name of the call, which is also its place for listeners
 * @param outcomes all outcomes that the call waits for
 * @param hasPlace whether listeners may run during this wait
 * @param condition ends the wait when it holds after a listener
 */
record OpenWait(
    String call, Sort sort, List<Awaitable> outcomes, boolean hasPlace, BooleanSupplier condition) {
  enum Sort {
    /** Waits for one outcome, or for each of several. */
    GET,
    /** Decides which outcome has come first, and so crosses the border even if one is there. */
    FIRST,
    UNTIL
  }
}
