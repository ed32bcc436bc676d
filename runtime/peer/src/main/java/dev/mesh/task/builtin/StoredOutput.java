package dev.mesh.task.builtin;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Optional;

/**
 * The place of a command's output in the shared memory. The standard output and then the standard
 * error form one sequence of bytes, which is cut into chunks.
 *
 * @param token the fencing token of the attempt, so that attempts never overwrite each other
 */
public record StoredOutput(long token, long stdoutBytes, long stderrBytes) {
  /** The most bytes of each stream that are stored. */
  public static final long MAX_STREAM_BYTES = 64L << 20;

  static final int CHUNK_BYTES = 192 * 1024;
  static final String FIELD = "stored";

  /** Reads the field {@code stored} of a result. */
  public static Optional<StoredOutput> of(JsonNode result) {
    return Optional.ofNullable(result.get(FIELD))
        .map(it ->
            new StoredOutput(
                it.path("token").asLong(),
                it.path("stdoutBytes").asLong(),
                it.path("stderrBytes").asLong()));
  }

  JsonNode toJson() {
    return Json.MAPPER
        .createObjectNode()
        .put("token", token)
        .put("stdoutBytes", stdoutBytes)
        .put("stderrBytes", stderrBytes);
  }

  public static String namespace(String taskId) {
    return "output-" + taskId;
  }

  public long bytes() {
    return stdoutBytes + stderrBytes;
  }

  public int chunks() {
    return (int) ((bytes() + CHUNK_BYTES - 1) / CHUNK_BYTES);
  }

  public String key(int chunk) {
    return token + "-" + chunk;
  }

  /** Returns whether a key belongs to an attempt with a lower token. */
  static boolean isEarlier(String key, long token) {
    return key.matches("\\d{1,18}-\\d+") && Long.parseLong(key.split("-", -1)[0]) < token;
  }
}
