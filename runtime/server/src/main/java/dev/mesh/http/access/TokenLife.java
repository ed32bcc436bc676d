package dev.mesh.http.access;

import dev.mesh.http.api.Problem;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The expiry of a token, and the remains of its rotations. The components are the stored form.
 *
 * @param firstHash identifies a rotated token in its passes and uploads
 * @param ttl the time from the creation or the latest rotation to the expiry
 * @param replaced the earlier secrets that were still valid at the latest rotation
 */
@Wire.Sparse
public record TokenLife(
    Optional<String> firstHash,
    Optional<Duration> ttl,
    Optional<Instant> expires,
    List<Replaced> replaced) {
  private static final int MAX_REPLACED = 10;

  /** An earlier secret, and the end of its overlap. */
  public record Replaced(String hash, Instant until) {}

  static TokenLife startingAt(Instant now, Optional<Duration> ttl) {
    return new TokenLife(Optional.empty(), ttl, ttl.map(now::plus), List.of());
  }

  public boolean hasExpired(Instant now) {
    return expires.filter(it -> !now.isBefore(it)).isPresent();
  }

  /** Returns when the last of the earlier secrets ends; empty if none is valid. */
  public Optional<Instant> overlapEnds(Instant now) {
    return replaced.stream().map(Replaced::until).filter(now::isBefore).max(Instant::compareTo);
  }

  /**
   * Replaces the secret with this hash. A rotation never prolongs a secret, and never revives the
   * passes of an expired token. All earlier secrets get the overlap, so a caller who has lost the
   * answer can rotate again.
   */
  TokenLife rotated(String hash, Instant now, Duration overlap, Optional<Duration> newTtl) {
    TokenLife fresh = startingAt(now, newTtl.or(() -> ttl));
    if (hasExpired(now)) {
      return fresh;
    }
    Instant end = earlier(now.plus(overlap), fresh.expires.orElse(Instant.MAX));
    List<Replaced> valid =
        Stream.concat(replaced.stream(), Stream.of(new Replaced(hash, expires.orElse(end))))
            .map(it -> new Replaced(it.hash(), earlier(it.until(), end)))
            .filter(it -> now.isBefore(it.until()))
            .toList();
    if (valid.size() > MAX_REPLACED) {
      throw new Problem(
          409,
          "conflict",
          "the token has %d earlier secrets that are still valid; wait until %s, or end them with the overlap 0s"
              .formatted(MAX_REPLACED, replaced.get(0).until()));
    }
    return new TokenLife(Optional.of(firstHash.orElse(hash)), fresh.ttl, fresh.expires, valid);
  }

  private static Instant earlier(Instant one, Instant other) {
    return one.isBefore(other) ? one : other;
  }
}
