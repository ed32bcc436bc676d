package dev.mesh.memory;

import dev.mesh.memory.MemoryException.Code;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The condition of a write, and the lifetime of its value.
 *
 * @param expected the version that the key must have, {@link Memory#ABSENT} if it must not exist;
 *     empty to write unconditionally
 * @param ttl the time to live; empty if the value does not expire
 * @param session the id of the session that the value is bound to, if any; see {@link #boundTo}
 */
public record WriteOptions(
    OptionalLong expected, Optional<Duration> ttl, Optional<String> session) {
  /** An unconditional write of a value that never expires. */
  public static final WriteOptions ALWAYS =
      new WriteOptions(OptionalLong.empty(), Optional.empty(), Optional.empty());

  private static final Duration SHORTEST = Duration.ofMillis(1);
  private static final Duration LONGEST = Duration.ofDays(365_000);

  /**
   * @throws MemoryException if a value is out of bounds
   */
  public WriteOptions {
    if (expected.isPresent() && expected.getAsLong() < 0) {
      throw new MemoryException(
          Code.INVALID,
          "version "
              + expected.getAsLong()
              + " is less than 0; give the version that a read or write has returned");
    }
    if (ttl.filter(life -> life.compareTo(SHORTEST) < 0 || life.compareTo(LONGEST) > 0)
        .isPresent()) {
      throw new MemoryException(
          Code.INVALID,
          "a time to live of %s is not in %s to %s; leave it out to keep the entry for ever"
              .formatted(ttl.get(), SHORTEST, LONGEST));
    }
  }

  public static WriteOptions ifVersion(long expected) {
    return new WriteOptions(OptionalLong.of(expected), Optional.empty(), Optional.empty());
  }

  /** Returns a copy with a time to live. */
  public WriteOptions expiringIn(Duration life) {
    return new WriteOptions(expected, Optional.of(life), session);
  }

  /**
   * Returns a copy that binds the value to a session. The value is removed about a second after the
   * session has ended.
   */
  public WriteOptions boundTo(String sessionId) {
    return new WriteOptions(expected, ttl, Optional.of(sessionId));
  }
}
