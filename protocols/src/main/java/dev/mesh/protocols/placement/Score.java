package dev.mesh.protocols.placement;

/**
 * The four parts of a bid's score, each already multiplied by its weight in {@link AuctionWeights}.
 */
public record Score(double capability, double load, double performance, double resources) {
  /** Returns the score, 0 to 1. */
  public double total() {
    return capability + load + performance + resources;
  }
}
