package dev.mesh.cli;

import dev.mesh.cli.client.CliException;
import dev.mesh.client.Urls;
import picocli.CommandLine.Option;

/** The option {@code --namespace}, which the {@code mesh kv} commands share. */
class KvOptions {
  static final String STALE =
      "Read from the nearest replica. Needs no majority, but may be out of date.";

  @Option(
      names = {"-n", "--namespace"},
      defaultValue = "default",
      description = "Namespace of the key. Default: 'default'.")
  private String namespace;

  /** Returns the URL path of the namespace. */
  final String path() {
    return "/v1/memory/" + Urls.encode(namespace);
  }

  /** Returns the URL path of the key. */
  final String path(String key) {
    if (key.isEmpty()) {
      throw CliException.wrongUsage("the key is empty; give it a name");
    }
    return path() + "/" + Urls.encode(key);
  }
}
