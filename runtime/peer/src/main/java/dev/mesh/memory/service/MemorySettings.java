package dev.mesh.memory.service;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import dev.mesh.groups.calls.CallSettings;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.persistence.machine.memory.MemoryLimits;
import java.time.Duration;

/**
 * The settings of the shared memory: the section {@code mesh.memory}, which {@code reference.conf}
 * explains.
 *
 * @param maxKeyBytes {@link #MAX_KEY_BYTES}, unless the deprecated {@code max-key-bytes} is set
 * @param limits what one group may hold
 * @param groups the number of groups over which the namespaces are distributed: {@code
 *     mesh.replication.groups}
 */
public record MemorySettings(
    int maxKeyBytes,
    int maxValueBytes,
    MemoryLimits limits,
    int maxWatches,
    Duration expiryInterval,
    int groups) {

  /** The longest key and the longest name of a namespace, in bytes of UTF-8. */
  public static final int MAX_KEY_BYTES = 1024;

  /** The size of a page of entries or changes. A larger entry is a page of its own. */
  static final int PAGE_BYTES = 192 * 1024;

  /** The maximum number of expired entries that one command removes. */
  static final int MAX_EXPIRED = 100;

  private static final int MIB = 1024 * 1024;

  /** The bytes of a command apart from the key, the namespace and the value. */
  private static final int COMMAND_OVERHEAD = 256;

  /**
   * Reads and checks the section {@code mesh.memory} of {@code root}.
   *
   * @throws ConfigException if a value is out of bounds; the message names the setting and the
   *     remedy
   */
  public static MemorySettings of(Config root) {
    CheckedConfig memory = CheckedConfig.section(root, "mesh.memory");
    MemorySettings settings =
        new MemorySettings(
            memory.config().hasPath("max-key-bytes")
                ? (int) memory.bytes("max-key-bytes", 16, 16 * 1024)
                : MAX_KEY_BYTES,
            (int) memory.bytes("max-value-bytes", 1, 64L * MIB),
            new MemoryLimits(
                memory.integer("max-keys", 1, Integer.MAX_VALUE),
                memory.bytes("max-bytes", MIB, Long.MAX_VALUE)),
            memory.integer("max-watches", 0, 100_000),
            memory.duration("expiry-interval", Duration.ofMillis(100), Duration.ofHours(1)),
            CheckedConfig.section(root, "mesh.replication").integer("groups", 1, 1024));
    long largestBytes =
        Math.min(
            root.getBytes("mesh.replication.max-command-bytes"), CallSettings.MAX_MESSAGE_BYTES);
    long neededBytes = settings.maxTransactionBytes() + COMMAND_OVERHEAD;
    if (neededBytes > largestBytes) {
      throw memory.refusal(
          "max-value-bytes",
          settings.maxValueBytes,
          "give at most %d, because a value and its key must fit into one command of %d bytes"
              .formatted(largestBytes - neededBytes + settings.maxValueBytes, largestBytes));
    }
    return settings;
  }

  /**
   * Returns the size limit of a transaction: the largest value plus the longest key and the longest
   * namespace name.
   */
  long maxTransactionBytes() {
    return maxValueBytes + 2L * maxKeyBytes;
  }
}
