package dev.mesh.protocols.tasks.worker;

import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.WorkerReport.StandingBid;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/** Counts the awards that run or wait at a worker, including those that are no longer wanted. */
final class HeldCounts {
  /** The numbers in a report: for the shared slots, and for each kind with slots of its own. */
  record Load(int shared, Map<String, Integer> own) {
    static final Load NONE = new Load(0, Map.of());

    /** Returns whether any pool that was full with an earlier load has room. */
    boolean hasRoomAgain(Load earlier, StandingBid bid) {
      int room = bid.slots() + bid.queue();
      for (String kind : earlier.own.keySet()) {
        if (earlier.isFull(kind, bid) && !isFull(kind, bid)) {
          return true;
        }
      }
      return earlier.shared >= room && shared < room;
    }

    private boolean isFull(String kind, StandingBid bid) {
      return own.getOrDefault(kind, 0) >= bid.roomFor(kind).tasks();
    }
  }

  /** An award that comes again while its stopped run has not ended counts twice. */
  private record Counted(String kind, int times) {}

  private final Map<AwardId, Counted> awards = new HashMap<>();
  private final Map<String, Integer> byKind = new HashMap<>();
  private int total;

  void add(AwardId award, String kind) {
    awards.merge(award, new Counted(kind, 1), (old, one) -> new Counted(kind, old.times() + 1));
    byKind.merge(kind, 1, Integer::sum);
    total++;
  }

  void remove(AwardId award) {
    Counted counted = awards.remove(award);
    if (counted == null) {
      return;
    } else if (counted.times() > 1) {
      awards.put(award, new Counted(counted.kind(), counted.times() - 1));
    }
    byKind.compute(counted.kind(), (kind, count) -> count == 1 ? null : count - 1);
    total--;
  }

  /** Returns the kind of an award; an empty text if the award is not counted. */
  String kindOf(AwardId award) {
    return awards.containsKey(award) ? awards.get(award).kind() : "";
  }

  int total() {
    return total;
  }

  Load loadFor(StandingBid bid) {
    if (Collections.disjoint(bid.ownRoom().keySet(), byKind.keySet())) {
      return new Load(total, Map.of());
    }
    Map<String, Integer> own = new HashMap<>(byKind);
    own.keySet().retainAll(bid.ownRoom().keySet());
    return new Load(total - own.values().stream().mapToInt(it -> it).sum(), own);
  }
}
