package dev.mesh.cli;

import dev.mesh.client.RemoteMemory;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Option;

/**
 * The options of the commands that write a value: {@code --namespace}, {@code --ttl} and {@code
 * --session}.
 */
final class KvWriteOptions extends KvOptions {
  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      description = "Delete the entry after this time.")
  private Optional<Duration> ttl = Optional.empty();

  @Option(
      names = "--session",
      paramLabel = "ID",
      description =
          "Delete the entry when this session ends. 'mesh lock' passes its session in MESH_SESSION.")
  private Optional<String> session = Optional.empty();

  RemoteMemory.Options lifetime() {
    return new RemoteMemory.Options(Optional.empty(), ttl, session);
  }
}
