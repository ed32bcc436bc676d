package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.tasks.activity.BidView;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The bids of a leader's latest awards, for people who ask why a task went where it did. */
final class RecentAuctions {
  private static final int MAX_AWARDS = 2_000;
  private static final int MAX_BIDS = 10;

  private static final Comparator<BidView> BEST_FIRST =
      Comparator.<BidView, Boolean>comparing(
              it -> it.fate() != BidView.Fate.WON && it.fate() != BidView.Fate.CACHED)
          .thenComparingDouble(it -> -it.score().total());

  private record Sale(String id, List<BidView> bids, int omitted) {}

  /** The latest award is first. */
  private final Deque<Sale> sales = new ArrayDeque<>();

  void add(String id, List<BidView> bids) {
    if (sales.size() == MAX_AWARDS) {
      sales.removeLast();
    }
    if (bids.size() <= MAX_BIDS) {
      sales.addFirst(new Sale(id, bids, 0));
    } else {
      Answer.Bids best = best(0, bids, 0);
      sales.addFirst(new Sale(id, best.bids(), best.bidders() - best.bids().size()));
    }
  }

  Answer.Bids find(WorkerCall.GetBids call) {
    return sales.stream()
        .filter(it -> it.id().equals(call.id()))
        .findFirst()
        .map(it -> best(call.number(), it.bids(), it.omitted()))
        .orElseGet(() -> best(call.number(), List.of(), 0));
  }

  /** Returns the best bid of each of the best workers. */
  static Answer.Bids best(long call, List<BidView> bids, int omitted) {
    Map<WorkerName, BidView> best = new LinkedHashMap<>();
    bids.stream().sorted(BEST_FIRST).forEach(it -> best.putIfAbsent(it.worker(), it));
    return new Answer.Bids(
        call, best.values().stream().limit(MAX_BIDS).toList(), best.size() + omitted);
  }
}
