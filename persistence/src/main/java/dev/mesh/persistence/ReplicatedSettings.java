package dev.mesh.persistence;

import com.typesafe.config.Config;
import java.time.Duration;

/**
 * The settings of the replicated Pekko plugins: the section {@code mesh.persistence.replicated} and
 * some keys of {@code mesh.replication}. A value out of bounds is refused with an error that names
 * the key, the value and the remedy.
 *
 * @param groups the number of groups among which the persistence ids are divided, see {@link
 *     Slices}
 * @param maxCommandBytes the largest command that a group accepts
 * @param retryTimeout how long a call is repeated while its outcome is unknown or the load is too
 *     high
 */
public record ReplicatedSettings(int groups, int maxCommandBytes, Duration retryTimeout) {
  private static final String SECTION = "mesh.persistence.replicated";
  private static final int KIB = 1024;
  private static final int MIB = 1024 * KIB;

  /** The largest command that fits into an entry of a Raft log and into a message. */
  private static final long MAX_COMMAND_BYTES = 896 * KIB;

  /** Reads these settings from the whole configuration of an application. */
  public static ReplicatedSettings of(Config application) {
    CheckedConfig replication = CheckedConfig.section(application, "mesh.replication");
    CheckedConfig replicated = CheckedConfig.section(application, SECTION);
    return new ReplicatedSettings(
        replication.integer("groups", 1, Slices.COUNT),
        (int) replication.bytes("max-command-bytes", KIB, MAX_COMMAND_BYTES),
        replicated.duration("retry-timeout", Duration.ofMillis(100), Duration.ofMinutes(10)));
  }

  /** Checks all settings, including those of the plugins. */
  public static void check(Config application) {
    of(application);
    maxSnapshotBytes(application.getConfig(SECTION + ".snapshot-store"));
    refreshInterval(application.getConfig(SECTION + ".query"));
  }

  /**
   * Reads the maximum size of a snapshot, in bytes, from the configuration of the snapshot store
   * plugin.
   */
  public static long maxSnapshotBytes(Config plugin) {
    return CheckedConfig.of(plugin, SECTION + ".snapshot-store")
        .bytes("max-snapshot", KIB, 1024L * MIB);
  }

  /** Reads the longest time that a live query waits before it looks for new events. */
  public static Duration refreshInterval(Config plugin) {
    String section = SECTION + ".query";
    return CheckedConfig.section(OldSettings.translate(plugin.atPath(section)), section)
        .duration("refresh-interval", Duration.ofMillis(20), Duration.ofMinutes(1));
  }
}
