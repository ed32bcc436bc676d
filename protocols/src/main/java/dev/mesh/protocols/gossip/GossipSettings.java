package dev.mesh.protocols.gossip;

/**
 * How fast gossip spreads news, and how much of it a peer sends and holds. All peers of a mesh use
 * {@link #DEFAULT}: peers with different limits would never agree on one state. Tests and
 * simulations use other values.
 *
 * @param fanout the number of a peer's partners in a round, 1 to 16: one random peer, and
 *     neighbours
 * @param rumourFactor a peer offers each rumour to {@code rumourFactor * log2(peers + 1)} partners;
 *     0 to 16, where 0 leaves the spreading to anti-entropy
 * @param antiEntropyRounds a peer compares its state with another peer once in this many rounds, 1
 *     to 100
 * @param maxMessageBytes the size above which a message is split, 8 KiB to 512 KiB; it must be less
 *     than the transport's maximum frame size
 * @param maxPeers the number of peers whose facts are held; facts of further peers are ignored
 * @param entries the limits of what applications publish
 */
public record GossipSettings(
    int fanout,
    int rumourFactor,
    int antiEntropyRounds,
    int maxMessageBytes,
    int maxPeers,
    EntryLimits entries) {
  /** The largest value of {@code maxMessageBytes}. */
  public static final int MAX_MESSAGE_BYTES = 512 * 1024;

  /** The largest value of {@code maxPeers}. */
  public static final int MAX_PEERS = 1_000_000;

  /**
   * The settings of every peer. The figures in runtime/docs/reference/benchmarks.md rest on them.
   */
  public static final GossipSettings DEFAULT =
      new GossipSettings(3, 2, 1, 64 * 1024, 20_000, EntryLimits.DEFAULT);

  private static final int MIN_MESSAGE_BYTES = 8 * 1024;

  /** The part of a message that is neither key nor value. */
  private static final int OVERHEAD_BYTES = 512;

  public GossipSettings {
    requireWithin("fanout", fanout, 1, 16);
    requireWithin("rumour factor", rumourFactor, 0, 16);
    requireWithin("anti-entropy rounds", antiEntropyRounds, 1, 100);
    requireWithin("max message bytes", maxMessageBytes, MIN_MESSAGE_BYTES, MAX_MESSAGE_BYTES);
    requireWithin("max peers", maxPeers, 1, MAX_PEERS);
    int keyBytes = entries.maxKeyBytes();
    requireWithin("max key bytes", keyBytes, 1, maxMessageBytes / HashTree.LEAF / 3 - 64);
    requireWithin(
        "max value bytes", entries.maxValueBytes(), 0, maxMessageBytes - keyBytes - OVERHEAD_BYTES);
  }

  private static void requireWithin(String name, int value, int min, int max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(
          "gossip: %s is %d; give %d to %d".formatted(name, value, min, max));
    }
  }
}
