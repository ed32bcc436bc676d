package dev.mesh.testkit;

import java.nio.file.Path;
import java.time.Duration;

/** A peer of a test. After a restart, it has the same folder and ports. */
public interface TestPeer {
  /**
   * The time-out for everything that a peer should do soon. It is long, because the machine may be
   * busy: 90 seconds, multiplied by the environment variable {@code MESH_TEST_TIME_FACTOR} if that
   * is set.
   */
  Duration TIMEOUT = TimeFactor.scale(Duration.ofSeconds(90));

  String name();

  /** Returns the address at which the peer serves clients. */
  PeerAddress address();

  TestClient client();

  /**
   * Returns the file in which the peer records each run of a handler. The file does not exist
   * before the first run.
   */
  Path executionLog();

  /** Starts or restarts the peer, and does not wait until it is ready. */
  void start();

  /**
   * Waits until the peer reports this health: {@code ok}, {@code read-only} or {@code starting}.
   */
  void awaitHealth(String wanted);

  /**
   * Ends the peer without notifying the other peers, like SIGKILL. Does nothing if the peer does
   * not run.
   */
  void kill();

  /** Freezes the peer's process with SIGSTOP. Its connections stay open. */
  void freeze();

  /** Resumes a frozen process. */
  void resume();
}
