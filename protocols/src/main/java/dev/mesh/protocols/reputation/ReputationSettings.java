package dev.mesh.protocols.reputation;

/**
 * How long a peer remembers events, and how many opinions it shares. All peers use {@link
 * #DEFAULT}.
 *
 * @param halfLifeMillis the time after which an event counts half as much
 * @param opinions the number of peers about which a peer shares its opinion, at most {@link
 *     Reputation#MAX_OPINIONS}
 */
public record ReputationSettings(long halfLifeMillis, int opinions) {
  /** The settings of every peer. */
  public static final ReputationSettings DEFAULT = new ReputationSettings(600_000, 16);

  public ReputationSettings {
    if (halfLifeMillis < 1 || opinions < 1 || opinions > Reputation.MAX_OPINIONS) {
      throw new IllegalArgumentException(
          "reputation: a half-life of %d ms and %d opinions; give at least 1 ms and 1 to %d opinions"
              .formatted(halfLifeMillis, opinions, Reputation.MAX_OPINIONS));
    }
  }
}
