package dev.mesh.protocols.placement;

/**
 * The weights of the parts of a bid's score. Each is 0 to 1, and their sum is 1.
 *
 * @param capability the weight of the bidder's capability match
 * @param capacity the weight of the bidder's free capacity
 * @param performance the weight of the results of the bidder's earlier tasks
 * @param resources the weight of the bidder's free processor time and memory
 */
public record AuctionWeights(
    double capability, double capacity, double performance, double resources) {
  /** The weights that the mesh uses. */
  public static final AuctionWeights DEFAULT = new AuctionWeights(0.4, 0.3, 0.2, 0.1);

  private static final double ROUNDING = 1e-9;

  public AuctionWeights {
    double sum = capability + capacity + performance + resources;
    boolean shares = capability >= 0 && capacity >= 0 && performance >= 0 && resources >= 0;
    if (!shares || !(Math.abs(sum - 1) <= ROUNDING)) {
      throw new IllegalArgumentException(
          "auction weights "
              + capability
              + ", "
              + capacity
              + ", "
              + performance
              + " and "
              + resources
              + " must each be at least 0 and add up to 1");
    }
  }
}
