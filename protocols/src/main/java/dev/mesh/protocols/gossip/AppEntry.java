package dev.mesh.protocols.gossip;

import dev.mesh.protocols.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * An entry that an application has published, or the tombstone of a deleted entry.
 *
 * @param stamp the version and the writer. The version's counter is the writer's clock in
 *     milliseconds, but always greater than the last counter that the writer has seen for this key
 *     (a hybrid logical clock, Kulkarni et al. 2014)
 * @param value empty for a tombstone
 */
public record AppEntry(String key, Stamp stamp, Optional<Bytes> value) implements GossipItem {
  private static final int FIXED_BYTES = 160;

  @Override
  public String name() {
    return key;
  }

  public boolean isTombstone() {
    return value.isEmpty();
  }

  /** Returns the time since the entry was written; negative if the writer's clock is ahead. */
  long ageMillis(long nowMillis) {
    return nowMillis - stamp.version().counter();
  }

  @Override
  public int weight() {
    return FIXED_BYTES
        + key.getBytes(StandardCharsets.UTF_8).length
        + stamp.writer().value().length()
        + value.map(Bytes::length).orElse(0);
  }
}
