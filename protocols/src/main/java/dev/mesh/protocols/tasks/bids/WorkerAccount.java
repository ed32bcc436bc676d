package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Performance;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.Orders.StepId;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Room;
import dev.mesh.protocols.tasks.messages.WorkerReport.StandingBid;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * The state of one peer's worker as the leader of the ledger sees it, and the next orders for that
 * worker.
 */
public final class WorkerAccount extends Contender {
  /** A worker that seems full is asked for a report after so many checks without one. */
  private static final int MAX_SILENT_CHECKS = 5;

  private final WorkerId id;
  private final LongSupplier turns;
  private long turn;
  private StandingBid bid;
  private double reputation;

  /** The number of tasks that the worker held for its shared slots at its latest report. */
  private int held;

  private Map<String, Integer> heldInOwnSlots = Map.of();

  /** The number of awards (task assignments) sent to the worker. */
  private long awardsSent;

  /** The kinds of the latest sent awards, which the worker's latest report does not cover. */
  private final Deque<String> unseen = new ArrayDeque<>();

  /** The numbers of the awards that are unseen or not committed yet: in all, and by kind. */
  private int coming;

  private final Map<String, Integer> comingByKind = new HashMap<>();

  private List<AwardedTask> awards = new ArrayList<>();
  private List<AwardId> confirmed = new ArrayList<>();
  private List<StepId> stored = new ArrayList<>();
  private List<AwardId> revoked = new ArrayList<>();
  private List<AwardId> recalled = new ArrayList<>();

  /** Whether the receipt of the latest bid must still be confirmed. */
  private boolean bidIsNew;

  private int silentChecks;
  private boolean needsReport;

  public WorkerAccount(WorkerId id, StandingBid bid, LedgerClock clock, LongSupplier turns) {
    super(
        new TrackRecord(WorkerName.of(id.peer(), Optional.empty(), false), clock.steady()), clock);
    this.turns = turns;
    this.id = id;
    this.bid = bid;
  }

  public WorkerId id() {
    return id;
  }

  /**
   * Updates the worker's state from a report. Returns whether the worker's slots, kinds,
   * capabilities or shards have changed.
   */
  public boolean update(WorkerReport report, double latestReputation) {
    reputation = latestReputation;
    silentChecks = 0;
    held = report.held();
    heldInOwnSlots = report.heldInOwnSlots();
    while (unseen.size() > Math.max(0, awardsSent - report.awardsSeen())) {
      release(unseen.remove());
    }
    if (report.bid().isEmpty()) {
      return false;
    }
    StandingBid before = bid;
    bid = report.bid().get();
    bidIsNew = true;
    return bid.slots() != before.slots()
        || bid.kinds().stream()
            .anyMatch(it -> bid.roomFor(it).slots() != before.roomFor(it).slots())
        || !bid.kinds().equals(before.kinds())
        || !bid.capabilities().equals(before.capabilities())
        || !bid.shards().equals(before.shards());
  }

  /**
   * Asks a worker that seems full for a report if it has been silent for some checks. A worker
   * sends its load only once, so a lost report or a lost award could leave it without tasks for
   * ever.
   */
  public void checkSilence() {
    if (bid.kinds().stream().anyMatch(it -> !isDraining(it) && !hasRoom(it))
        && ++silentChecks >= MAX_SILENT_CHECKS) {
      silentChecks = 0;
      needsReport = true;
    }
  }

  // ---- awards

  /**
   * Reserves room at the worker for an award. Call {@link #release} when the award is committed or
   * refused.
   */
  public void pledge(String kind) {
    turn = turns.getAsLong();
    coming++;
    comingByKind.merge(kind, 1, Integer::sum);
  }

  public void release(String kind) {
    coming--;
    comingByKind.compute(kind, (any, count) -> count == 1 ? null : count - 1);
  }

  public void award(AwardedTask task) {
    awardsSent++;
    unseen.add(task.content().readKind());
    pledge(unseen.getLast());
    awards.add(task);
  }

  public void confirm(String task, long token) {
    confirmed.add(new AwardId(task, token));
  }

  public void stored(StepId report) {
    stored.add(report);
  }

  public void stopping(String task, long token) {
    stored.add(StepId.ofCancel(new AwardId(task, token)));
  }

  public void revoke(String task, long token) {
    revoked.add(new AwardId(task, token));
  }

  public void recall(String task, long token) {
    recalled.add(new AwardId(task, token));
  }

  /** Returns whether there are orders to send. */
  boolean hasOrders() {
    return bidIsNew
        || needsReport
        || !awards.isEmpty()
        || !confirmed.isEmpty()
        || !stored.isEmpty()
        || !revoked.isEmpty()
        || !recalled.isEmpty();
  }

  Orders takeOrders() {
    long knownBid = needsReport ? Orders.REPORT_AGAIN : bid.number();
    Orders orders =
        new Orders(
            id.incarnation(), awardsSent, knownBid, awards, confirmed, stored, revoked, recalled);
    awards = new ArrayList<>();
    confirmed = new ArrayList<>();
    stored = new ArrayList<>();
    revoked = new ArrayList<>();
    recalled = new ArrayList<>();
    bidIsNew = false;
    needsReport = false;
    return orders;
  }

  @Override
  public boolean hasFreeSlot(String kind) {
    return load(kind) < bid.roomFor(kind).slots();
  }

  /**
   * Returns whether many tasks wait at a worker that no longer offers a queue. That happens when
   * long tasks follow short ones. The waiting tasks should go back to the ledger's queue, where
   * priorities count.
   */
  public boolean isOverbooked(String kind) {
    return !offersQueue(kind) && heldWith(kind) > 2 * slots(kind);
  }

  boolean offersQueue(String kind) {
    return bid.roomFor(kind).queue() > 0;
  }

  // ---- as a bidder

  /** Returns the number of held tasks that use the same slots as a kind. */
  private int heldWith(String kind) {
    return bid.ownRoom().containsKey(kind) ? heldInOwnSlots.getOrDefault(kind, 0) : held;
  }

  private long load(String kind) {
    if (bid.ownRoom().containsKey(kind)) {
      return (long) heldWith(kind) + comingByKind.getOrDefault(kind, 0);
    }
    long load = (long) held + coming;
    for (Map.Entry<String, Integer> it : comingByKind.entrySet()) {
      load -= bid.ownRoom().containsKey(it.getKey()) ? it.getValue() : 0;
    }
    return load;
  }

  @Override
  public PeerId peer() {
    return id.peer();
  }

  @Override
  public Set<String> kinds() {
    return bid.kinds();
  }

  @Override
  public Set<String> capabilities() {
    return bid.capabilities();
  }

  @Override
  public boolean hosts(int shard) {
    return bid.shards().contains(shard);
  }

  @Override
  public boolean isDraining(String kind) {
    return bid.roomFor(kind).slots() == 0;
  }

  @Override
  public boolean hasRoom(String kind) {
    Room room = bid.roomFor(kind);
    return room.slots() > 0 && load(kind) < room.tasks();
  }

  /** Returns 1 while the worker holds no task, and 0.5 when its slots are exactly full. */
  @Override
  public double freeCapacity(String kind) {
    int slots = bid.roomFor(kind).slots();
    return (double) slots / (slots + load(kind));
  }

  @Override
  public double reputation() {
    return reputation;
  }

  @Override
  public double resources() {
    return bid.resources();
  }

  @Override
  Performance toldPerformance(String kind) {
    return bid.performance().getOrDefault(kind, Performance.UNTRIED);
  }

  @Override
  public long turn() {
    return turn;
  }

  @Override
  public boolean is(WorkerId worker) {
    return id.equals(worker);
  }

  @Override
  boolean hasSpareSlot(String kind) {
    return hasFreeSlot(kind);
  }

  @Override
  boolean isExpected() {
    return false;
  }

  @Override
  boolean wasActiveWithin(long millis) {
    return true; // only present peers bid
  }

  @Override
  int slots(String kind) {
    return bid.roomFor(kind).slots();
  }

  /** Returns the shared slots and those of single kinds together. */
  int allSlots() {
    return bid.slots() + bid.ownRoom().values().stream().mapToInt(Room::slots).sum();
  }

  @Override
  int cpuPercent() {
    return bid.cpuPercent();
  }
}
