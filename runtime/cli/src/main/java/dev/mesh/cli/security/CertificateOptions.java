package dev.mesh.cli.security;

import dev.mesh.cli.client.CliException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The options of the commands that make a certificate. */
final class CertificateOptions {
  private static final int MAX_DAYS = 3_650;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      defaultValue = KeyFolder.DEFAULT,
      description = "Folder of the CA and the key files (${DEFAULT-VALUE}).")
  private Path dir;

  @Option(
      names = "--hosts",
      split = ",",
      paramLabel = "HOST",
      description = "Names and addresses under which clients on other machines reach the peer.")
  private List<String> hosts = new ArrayList<>();

  @Option(
      names = "--days",
      defaultValue = "365",
      description = "How many days the certificate is valid (${DEFAULT-VALUE}).")
  private int days;

  @Option(names = "--json", description = "Print a JSON object.")
  private boolean json;

  boolean json() {
    return json;
  }

  KeyFolder folder() {
    return new KeyFolder(dir);
  }

  List<String> hosts() {
    for (String host : hosts) {
      if (!Authority.isHost(host)) {
        throw CliException.wrongUsage(
            "--hosts '%s' is not a host name or an IP address; give it without a port"
                .formatted(host));
      }
    }
    return hosts;
  }

  Duration lifetime() {
    if (days < 1 || days > MAX_DAYS) {
      throw CliException.wrongUsage("--days %d is not in 1 to %d".formatted(days, MAX_DAYS));
    }
    return Duration.ofDays(days);
  }
}
