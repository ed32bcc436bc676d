package dev.mesh.persistence.store;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;

/**
 * The limits of a store.
 *
 * @param cacheBytes memory for caching blocks of the store's files
 * @param writeBufferBytes size of the changes that each keyspace keeps in memory before it writes a
 *     sorted file
 * @param maxLogBytes length of the write-ahead log at which older changes are moved to sorted files
 * @param maxWaitingBytes memory for writes that wait for the disk; new work is refused once half of
 *     this memory is used
 */
public record StoreSettings(
    long cacheBytes, long writeBufferBytes, long maxLogBytes, long maxWaitingBytes) {
  private static final long WRITE_BUFFER_BYTES = 16L << 20;

  public StoreSettings {
    atLeastOne("block-cache", cacheBytes);
    atLeastOne("max-log", maxLogBytes);
    atLeastOne("max-waiting-bytes", maxWaitingBytes);
  }

  /** Reads {@code mesh.store}. */
  public static StoreSettings of(Config application) {
    Config config = application.getConfig("mesh.store");
    return new StoreSettings(
        config.getBytes("block-cache"),
        WRITE_BUFFER_BYTES,
        config.getBytes("max-log"),
        config.getBytes("max-waiting-bytes"));
  }

  private static void atLeastOne(String key, long value) {
    if (value < 1) {
      throw new ConfigException.BadValue(
          "mesh.store." + key, "is " + value + "; give a size of at least 1 byte");
    }
  }
}
