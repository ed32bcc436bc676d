package dev.mesh.task.transfer;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;

/**
 * The two {@link StartWindow}s of a kind: one for tasks with large payloads, and one for the
 * others. The values that a handler makes from a large payload say nothing about a task with a
 * small one, so each window learns only from its own runs. Both share the {@link HeapAccount}.
 * Thread-safe.
 */
public final class KindWindows {
  private final StartWindow small;
  private final StartWindow large;

  /**
   * @param slowSeconds the time after which a new window opens, even if no run has ended
   */
  public KindWindows(int slowSeconds) {
    this(HeapAccount.OF_JVM, slowSeconds, Runtime.getRuntime().availableProcessors());
  }

  KindWindows(HeapAccount account, int slowSeconds, int processors) {
    this.small = new StartWindow(account, slowSeconds, processors);
    this.large = new StartWindow(account, slowSeconds, processors);
  }

  /** Returns the window for a payload in its stored form, which may be a reference. */
  public StartWindow forPayload(Bytes payload) {
    return LargeValue.lengthBehind(payload) > LargeValue.PIECE_BYTES ? large : small;
  }
}
