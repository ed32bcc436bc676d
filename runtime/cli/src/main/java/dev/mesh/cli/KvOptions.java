package dev.mesh.cli;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.RemoteMemory;
import picocli.CommandLine.Option;

/** The option {@code --namespace}, which the {@code mesh kv} commands share. */
class KvOptions {
  static final String STALE =
      "Read from the nearest replica. Needs no majority, but may be out of date.";

  @Option(
      names = {"-n", "--namespace"},
      defaultValue = "default",
      description =
          "Namespace of the key. Default: 'default', which is TEAM.default for a team's token.")
  private String namespace;

  /** Opens the namespace. With {@code --json}, it prints each answer that is JSON. */
  final RemoteMemory open(ClientOptions mesh, boolean isStale) {
    return new RemoteMemory(mesh.client(), namespace(), isStale, mesh::printIfJson);
  }

  final RemoteMemory open(ClientOptions mesh) {
    return open(mesh, false);
  }

  final CliException notFound(String key) {
    return new CliException(
        ExitCode.FAILED, "key '%s' is not in namespace '%s'".formatted(key, namespace()));
  }

  private String namespace() {
    return ClientOptions.team().ownDefault(namespace);
  }
}
