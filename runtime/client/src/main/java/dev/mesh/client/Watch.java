package dev.mesh.client;

import java.util.concurrent.CompletionStage;

/**
 * A subscription to changes. While no peer answers, the watch logs a warning and tries again each
 * second, until it is closed. Thread-safe.
 */
public interface Watch extends AutoCloseable {
  /**
   * Returns a stage that completes after {@link #close}. The stage fails if the mesh refuses the
   * watch, or if the listener throws; both end the watch.
   */
  CompletionStage<Void> ended();

  /** Ends the watch. Interrupts a running listener, and waits up to 5 s for its return. */
  @Override
  void close();
}
