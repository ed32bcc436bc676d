package dev.mesh.http.wire;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/**
 * The bounds of a server.
 *
 * @param connections the most open connections; further clients are refused
 * @param memoryBytes the most memory that all requests and unsent responses may take together
 * @param bodyBytes the maximum size of a body that is read as a whole
 * @param bodyTimeout how long such a body may take to arrive
 * @param answerTimeout how long a route may take to begin its response
 */
public record Limits(
    int connections,
    long memoryBytes,
    long bodyBytes,
    Duration bodyTimeout,
    Duration answerTimeout) {
  public static final int MAX_CONNECTIONS = 4096;

  /** The maximum size of a request line. It has room for 100 task ids, even percent-encoded. */
  static final int LINE_BYTES = 64 * 1024;

  static final int HEADER_BYTES = 32 * 1024;

  private static final Duration BODY_TIMEOUT = Duration.ofSeconds(30);

  /**
   * Returns the bounds for this process: clients get at most half of its file descriptors, and a
   * quarter of its heap.
   */
  public static Limits ofProcess(long bodyBytes, Duration answerTimeout) {
    long descriptors =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getMaxFileDescriptorCount()
            : -1;
    int connections =
        descriptors < 0 ? MAX_CONNECTIONS : (int) Math.min(MAX_CONNECTIONS, descriptors / 2);
    long memoryBytes = Runtime.getRuntime().maxMemory() / 4;
    return new Limits(connections, memoryBytes, bodyBytes, BODY_TIMEOUT, answerTimeout);
  }

  /** Returns the most streamed responses. They leave some connections for short requests. */
  int streams() {
    return connections - connections / 8;
  }

  /** Returns how long a connection may stay open while no bytes pass. */
  Duration idleTimeout() {
    return answerTimeout.plus(answerTimeout);
  }
}
