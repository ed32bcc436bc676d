package dev.mesh.pbft;

import com.typesafe.config.Config;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.persistence.Failures;
import dev.mesh.protocols.PeerId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * The section {@code mesh.pbft}, and the other settings that pBFT uses.
 *
 * @param restored the backup that the trust list names
 * @param name this participant's name in the trust list
 * @param localHost the address to listen on; if it is empty, this participant listens on its host
 *     from the trust list
 */
public record PbftSettings(
    TrustList list,
    Optional<PbftBackup> restored,
    String meshName,
    PeerId name,
    Optional<String> localHost,
    Duration viewChangeTimeout,
    Duration callTimeout) {

  /** The error for a peer without a trust list. */
  public static final String MISSING =
      "this peer takes no part in pBFT; set mesh.pbft.trust-list, as runtime/docs/byzantine.md shows";

  /**
   * Reads the settings and the trust list. Returns empty if no list is configured.
   *
   * @throws com.typesafe.config.ConfigException if a setting or the list is invalid
   */
  public static Optional<PbftSettings> of(Config root) {
    CheckedConfig mesh = CheckedConfig.section(root, "mesh");
    Duration timeout =
        mesh.duration("pbft.view-change-timeout", Duration.ofMillis(200), Duration.ofMinutes(1));
    if (root.getString("mesh.pbft.trust-list").isEmpty()) {
      return Optional.empty();
    }
    TrustList list = mesh.parsed("pbft.trust-list", PbftSettings::read);
    return Optional.of(
        new PbftSettings(
            list,
            mesh.parsed(
                "pbft.trust-list",
                file ->
                    list.backup().map(Path.of(file)::resolveSibling).map(PbftSettings::readBackup)),
            root.getString("mesh.name"),
            mesh.parsed("peer-name", PeerId::new),
            Optional.of(root.getString("mesh.pbft.bind-host")).filter(host -> !host.isEmpty()),
            timeout,
            mesh.duration(
                "replication.call-timeout", Duration.ofMillis(100), Duration.ofMinutes(1))));
  }

  private static TrustList read(String file) {
    try {
      return TrustList.parse(Files.readString(Path.of(file)));
    } catch (IOException e) {
      throw new IllegalArgumentException(
          Failures.describe(e) + "; make the list with 'mesh keys trust'", e);
    }
  }

  private static PbftBackup readBackup(Path file) {
    try {
      return PbftBackup.read(file);
    } catch (IOException e) {
      throw new IllegalArgumentException(Failures.describe(e), e);
    }
  }
}
