package dev.mesh.cli;

import dev.mesh.cli.client.DurationConverter;
import dev.mesh.client.Urls;
import java.time.Duration;
import java.util.StringJoiner;
import picocli.CommandLine.Option;

/**
 * The options of the commands that write a value: {@code --namespace}, {@code --ttl} and {@code
 * --session}.
 */
final class KvWriteOptions extends KvOptions {
  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Delete the entry after this time.")
  private Duration ttl;

  @Option(
      names = "--session",
      paramLabel = "ID",
      description =
          "Delete the entry when this session ends. 'mesh lock' passes its session in MESH_SESSION.")
  private String session;

  /** Returns the URL path and query for writing the key. */
  String writePath(String key) {
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    if (ttl != null) {
      query.add("ttl=" + ttl);
    }
    if (session != null) {
      query.add("session=" + Urls.encode(session));
    }
    return path(key) + query;
  }
}
