package dev.mesh.http;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import dev.mesh.security.PeerKeys;
import dev.mesh.security.SharedToken;
import java.time.Duration;
import java.util.Optional;

/**
 * The settings of a peer's HTTP server; see {@code mesh.http} in {@code reference.conf}.
 *
 * @param host the interface to bind
 * @param port the port to bind, 0 to 65,535; 0 takes a free port
 * @param keys the keys for TLS; if present, each client must authenticate
 * @param sharedToken the deprecated token; if present, each request must have it
 * @param maxBody the maximum size of a JSON body, and of one line of NDJSON, in bytes
 * @param maxWait the longest {@code ?wait=}; longer waits are shortened to this value
 * @param batchTasks the maximum number of lines of NDJSON that are submitted together
 * @param batchBytes the maximum number of bytes of NDJSON that are submitted together; a longer
 *     line is submitted alone
 * @param isAudited whether the server writes the audit log
 */
public record HttpSettings(
    String host,
    int port,
    Optional<PeerKeys> keys,
    Optional<SharedToken> sharedToken,
    long maxBody,
    Duration maxWait,
    int batchTasks,
    long batchBytes,
    boolean isAudited) {

  private static final Duration MAX_WAIT = Duration.ofSeconds(60);
  private static final int BATCH_TASKS = 500;
  private static final long BATCH_BYTES = 1 << 20;

  /**
   * @throws ConfigException if a setting is missing or invalid; the message names its key
   */
  public HttpSettings {
    check(port >= 0 && port <= 65_535, "port", port, "is not in 0 to 65535");
    check(maxBody >= 1024, "max-body", maxBody, "is less than 1 KiB");
    check(maxBody <= 1 << 30, "max-body", maxBody, "is more than 1 GiB");
    check(!maxWait.isNegative() && maxWait.toHours() < 1, "max-wait", maxWait, "is not in 0 to 1h");
    check(batchTasks >= 1, "batch-tasks", batchTasks, "is less than 1");
    check(batchBytes >= 1, "batch-bytes", batchBytes, "is less than 1 byte");
  }

  /** Reads {@code mesh.http} from {@code config}, including its deprecated keys. */
  public static HttpSettings of(Config config) {
    Config http = config.getConfig("mesh.http");
    return new HttpSettings(
        http.getString("host"),
        http.getInt("port"),
        PeerKeys.of(config),
        SharedToken.of(config),
        http.getBytes("max-body"),
        http.hasPath("max-wait") ? http.getDuration("max-wait") : MAX_WAIT,
        http.hasPath("batch-tasks") ? http.getInt("batch-tasks") : BATCH_TASKS,
        http.hasPath("batch-bytes") ? http.getBytes("batch-bytes") : BATCH_BYTES,
        http.getBoolean("audit"));
  }

  private static void check(boolean valid, String key, Object value, String problem) {
    if (!valid) {
      throw new ConfigException.BadValue("mesh.http." + key, "'" + value + "' " + problem);
    }
  }
}
