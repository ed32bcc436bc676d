package dev.mesh.client.operator;

import java.util.List;

/**
 * The best bids for a task: the present ones if it waits, and otherwise those of its latest award.
 *
 * @param bidders the number of all bids
 */
public record TaskBids(List<Bid> bids, int bidders) {
  /**
   * One worker's bid.
   *
   * @param fate won, cached, free, busy, absent, resting, failed-here or hot
   * @param score the sum of the four weighted parts that follow
   */
  public record Bid(
      String worker,
      boolean outside,
      String fate,
      double score,
      double capability,
      double load,
      double performance,
      double resources) {}
}
