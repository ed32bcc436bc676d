package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.tasks.activity.BidView;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;

/** The bids of a leader's latest awards, for people who ask why a task went where it did. */
final class RecentAuctions {
  private static final int MAX_AWARDS = 2_000;
  private static final int MAX_BIDS = 10;

  private static final Comparator<BidView> BEST_FIRST =
      Comparator.<BidView, Boolean>comparing(
              it -> it.fate() != BidView.Fate.WON && it.fate() != BidView.Fate.CACHED)
          .thenComparingDouble(it -> -it.score().total());

  private record Sale(String id, List<BidView> bids, int bidders) {}

  /** The latest award is first. */
  private final Deque<Sale> sales = new ArrayDeque<>();

  void add(String id, List<BidView> bids) {
    if (sales.size() == MAX_AWARDS) {
      sales.removeLast();
    }
    sales.addFirst(new Sale(id, bids.size() <= MAX_BIDS ? bids : bestOf(bids), bids.size()));
  }

  Answer.Bids find(WorkerCall.GetBids call) {
    return sales.stream()
        .filter(it -> it.id().equals(call.id()))
        .findFirst()
        .map(it -> new Answer.Bids(call.number(), bestOf(it.bids()), it.bidders()))
        .orElseGet(() -> best(call.number(), List.of()));
  }

  static Answer.Bids best(long call, List<BidView> bids) {
    return new Answer.Bids(call, bestOf(bids), bids.size());
  }

  private static List<BidView> bestOf(List<BidView> bids) {
    return bids.stream().sorted(BEST_FIRST).limit(MAX_BIDS).toList();
  }
}
