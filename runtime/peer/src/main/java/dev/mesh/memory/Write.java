package dev.mesh.memory;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The earlier form of the condition of a write, and of the lifetime of its value.
 *
 * @deprecated use {@link WriteOptions}
 */
@Deprecated
public record Write(OptionalLong expected, Optional<Duration> ttl) {
  /** An unconditional write of a value that never expires. */
  public static final Write ALWAYS = new Write(OptionalLong.empty(), Optional.empty());

  /**
   * @throws MemoryException if a value is out of bounds
   */
  public Write {
    var _ = new WriteOptions(expected, ttl, Optional.empty());
  }

  public static Write ifVersion(long expected) {
    return new Write(OptionalLong.of(expected), Optional.empty());
  }

  /** Returns a copy with a time to live. */
  public Write expiringIn(Duration life) {
    return new Write(expected, Optional.of(life));
  }
}
