package dev.mesh.protocols.tasks.worker;

import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.messages.WorkerReport.Returned;
import dev.mesh.protocols.tasks.messages.WorkerReport.Running;
import dev.mesh.protocols.tasks.messages.WorkerReport.StandingBid;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.worker.HeldCounts.Load;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What the leader of one ledger knows about a {@link Worker}, and the worker's next report to that
 * leader.
 */
final class LedgerReports {
  /** A bid that the leader has not received is sent again after this time, in ms. */
  private static final long REPEAT_BID_AFTER_MILLIS = 1_000;

  /** The number of awards that the leader has sent, according to its latest orders. */
  private long awardsSeen;

  /** The number of held tasks in the latest report. */
  private Load reportedHeld = Load.NONE;

  /** The number of the latest bid that the leader has. */
  private long bidReceived;

  /** The number of the latest bid that was sent. */
  private long bidSent;

  private long bidSentAt;

  // Collected for the next report.
  private List<Result> results = new ArrayList<>();
  private List<Running> running = new ArrayList<>();
  private List<Returned> returned = new ArrayList<>();
  private boolean hasNewLoad;

  /** Records the leader's orders. Returns false if their awards are late or duplicates. */
  boolean receive(Orders orders) {
    bidReceived = orders.bid();
    boolean isNew = !orders.asksForBid() && orders.awardsSent() > awardsSeen;
    if (isNew) {
      awardsSeen = orders.awardsSent();
    } else if (orders.asksForBid()) {
      awardsSeen = 0;
    }
    return isNew;
  }

  void add(Result result) {
    results.add(result);
  }

  void add(Running task) {
    running.add(task);
  }

  void add(Returned task) {
    returned.add(task);
  }

  /** Makes a report due if the leader knows another number of held tasks. */
  void compareLoad(Load held) {
    hasNewLoad = !reportedHeld.equals(held);
  }

  /** Forgets what the previous leader knew. */
  void leaderChanged() {
    awardsSeen = 0;
    reportedHeld = Load.NONE;
    bidReceived = 0;
    bidSent = 0;
    hasNewLoad = false;
    results.clear();
    running.clear();
  }

  /** Returns whether the leader has this bid, and knows that the worker holds no task. */
  boolean isIdle(StandingBid bid) {
    return bidReceived >= bid.number() && reportedHeld.equals(Load.NONE);
  }

  /**
   * Returns the next report, if there is news.
   *
   * @param held the number of tasks that the worker holds for all ledgers
   */
  Optional<WorkerReport> take(WorkerId worker, StandingBid bid, Load held, long now) {
    boolean hasRoomAgain = held.hasRoomAgain(reportedHeld, bid);
    boolean lacksBid = bidReceived < bid.number();
    boolean isBidDue =
        lacksBid && (bidSent < bid.number() || now - bidSentAt >= REPEAT_BID_AFTER_MILLIS);
    boolean hasTasks = !results.isEmpty() || !running.isEmpty() || !returned.isEmpty();
    if (!hasNewLoad && !hasRoomAgain && !isBidDue && !hasTasks) {
      return Optional.empty();
    } else if (lacksBid) {
      bidSent = bid.number();
      bidSentAt = now;
    }
    Optional<StandingBid> newBid = lacksBid ? Optional.of(bid) : Optional.empty();
    WorkerReport report =
        new WorkerReport(
            worker, newBid, held.shared(), awardsSeen, results, running, returned, held.own());
    reportedHeld = held;
    hasNewLoad = false;
    results = new ArrayList<>();
    running = new ArrayList<>();
    returned = new ArrayList<>();
    return Optional.of(report);
  }
}
