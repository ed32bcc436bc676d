package dev.mesh.http.body;

import dev.mesh.http.api.Problem;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The body of a response that is written piece by piece. Thread-safe. */
public interface Outlet {
  /**
   * Sends a piece, unless the body has ended. If the server has no memory for the piece, the body
   * fails.
   */
  void write(byte[] piece);

  /**
   * Returns a stage that completes when the client has at most {@code maxUnsentBytes} left to take,
   * or when the body has ended. Only one caller may wait at a time.
   */
  CompletionStage<Void> drained(long maxUnsentBytes);

  /** Sets the piece that is sent every 10 seconds, so that both sides notice a dead connection. */
  void keepAliveWith(byte[] piece);

  /**
   * Sets an action that runs again and again while the peer is cut off, but only after the client
   * has taken all pieces, and a second has passed without another.
   */
  void whileCutOff(Runnable action);

  /** Sets how a failure is written as the last piece. */
  void reportFailureAs(Function<Problem, byte[]> format);

  /** Lets a failure break the connection, because a last piece would pass for content. */
  void breakOnFailure();

  void end();

  /** Ends the body with a last piece that describes {@code failure}. */
  void fail(Throwable failure);

  /** Returns a stage that completes when the body has ended, or the connection has closed. */
  CompletionStage<Void> ended();
}
