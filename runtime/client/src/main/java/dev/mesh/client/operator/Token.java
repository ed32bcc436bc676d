package dev.mesh.client.operator;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A client's bearer token.
 *
 * @param token the secret, which only the answer to a creation or a rotation has
 * @param created the time of the creation, which only the list has
 * @param overlapEnds the end of the secrets from before the latest rotation, while one is valid
 */
public record Token(
    String name,
    String role,
    Optional<String> token,
    Optional<String> created,
    Optional<Instant> expires,
    Optional<Instant> overlapEnds) {
  /** The request for a new secret. */
  public record Rotation(Optional<Duration> overlap, Optional<Duration> ttl) {}
}
