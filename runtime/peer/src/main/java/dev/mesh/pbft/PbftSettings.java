package dev.mesh.pbft;

import com.typesafe.config.Config;
import dev.mesh.client.TextFile;
import dev.mesh.failures.Failures;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.Pbft;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * The section {@code mesh.pbft}, and the other settings that pBFT uses.
 *
 * @param restored the backup that the trust list names, checked against that list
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
      "this peer takes no part in pBFT; set mesh.pbft.trust-list, as runtime/docs/coordination/byzantine.md shows";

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
            mesh.parsed("pbft.trust-list", file -> readBackup(list, Path.of(file))),
            root.getString("mesh.name"),
            mesh.parsed("peer-name", PeerId::new),
            Optional.of(root.getString("mesh.pbft.bind-host")).filter(host -> !host.isEmpty()),
            timeout,
            mesh.duration(
                "replication.call-timeout", Duration.ofMillis(100), Duration.ofMinutes(1))));
  }

  Duration tick() {
    return viewChangeTimeout.dividedBy(Pbft.TIMEOUT_TICKS);
  }

  private static TrustList read(String file) {
    try {
      return parse(Path.of(file));
    } catch (IOException e) {
      throw new IllegalArgumentException(
          Failures.describe(e) + "; make the list with 'mesh keys trust'", e);
    }
  }

  private static TrustList parse(Path file) throws IOException {
    return TrustList.parse(TrustList.textOf(TextFile.read(file)));
  }

  /** Reads and checks the backup that a list names. The names of files are relative to the list. */
  static Optional<PbftBackup> readBackup(TrustList list, Path listFile) {
    Optional<PbftBackup> named =
        list.backup().map(listFile::resolveSibling).map(PbftSettings::readBackup);
    named.ifPresent(backup -> {
      list.signedBy()
          .map(listFile::resolveSibling)
          .map(PbftSettings::readOldList)
          .ifPresent(backup::checkSignedBy);
      Anchor.namedIn(list)
          .ifPresentOrElse(it -> checkStartedFrom(it, backup), () -> backup.checkRestoreWith(list));
    });
    return named;
  }

  private static void checkStartedFrom(Anchor named, PbftBackup backup) {
    if (!named.backupDigest().equals(Optional.of(backup.digest()))) {
      throw new IllegalArgumentException(
          "the line '%s' describes groups that do not start from this backup; remove that line for a restore, and the line '%s' otherwise"
              .formatted(TrustList.EPOCH, TrustList.RESTORE));
    }
  }

  private static TrustList readOldList(Path file) {
    try {
      return parse(file);
    } catch (IOException | IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "the old list %s cannot be read (%s); copy it there unchanged"
              .formatted(file, Failures.describe(e)),
          e);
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
