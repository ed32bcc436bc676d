package dev.mesh.client;

import java.lang.System.Logger.Level;
import java.net.URI;
import java.util.concurrent.TimeUnit;

/** Logs that long reads leave a peer that is cut off, at most once a minute. Thread-safe. */
final class StaleWarnings {
  private long nextNanos = System.nanoTime();

  void warn(URI peer) {
    if (isDue()) {
      System.getLogger(RemoteMesh.class.getName())
          .log(
              Level.WARNING,
              "{0} may lack the latest changes; watches and waits look for a peer with a majority",
              peer);
    }
  }

  private synchronized boolean isDue() {
    long nowNanos = System.nanoTime();
    boolean isDue = nowNanos - nextNanos >= 0;
    if (isDue) {
      nextNanos = nowNanos + TimeUnit.MINUTES.toNanos(1);
    }
    return isDue;
  }
}
