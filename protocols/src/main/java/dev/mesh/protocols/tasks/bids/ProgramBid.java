package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Heat;
import dev.mesh.protocols.placement.Performance;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.activity.Minute;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.table.Drains;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The claims of one program for one set of kinds and capabilities. The bid outlasts its claims, so
 * the leader also knows a program that is too busy to ask.
 */
public final class ProgramBid extends Contender {
  /** A program with a free slot asks again within this time, unless it only polls. */
  private static final long RETURN_MILLIS = 100;

  /** Tasks that are shorter than this gain more from sharing an answer than from being spread. */
  private static final double SHORT_MILLIS = 100;

  /** The resources of a program that does not tell its load. */
  private static final double USUAL_RESOURCES = 0.5;

  private final WorkerId id;
  private final WorkerCall.Wanted wanted;
  private final Drains drains;
  private final WorkerName name;

  /** The claims that can get tasks or be woken, oldest first. */
  private final List<OpenClaim> claims = new ArrayList<>(1);

  private WorkerCall.Load load = WorkerCall.Load.UNKNOWN;
  private int inferredSlots = 1;
  private int held;
  private long activeAt;
  private long expectedUntil;

  /** The latest long pause between two claims of a program that polls. */
  private long pauseMillis;

  private long pausedAt;

  private boolean hasLeft;

  /**
   * @param id has no session if the program gets a new one with each claim
   */
  ProgramBid(
      WorkerId id, WorkerCall.Wanted wanted, TrackRecord record, Drains drains, LedgerClock clock) {
    super(record, clock);
    this.id = id;
    this.wanted = wanted;
    this.drains = drains;
    this.name = WorkerName.of(id.peer(), id.session(), true);
    this.activeAt = clock.steady();
  }

  // ---- claims

  /** Returns whether the program has told another number of slots than before. */
  boolean update(WorkerCall.Load latest) {
    boolean hasOtherSlots = latest.slots() != load.slots();
    load = latest;
    return hasOtherSlots;
  }

  /** Lets a claim take part in auctions. */
  public void add(OpenClaim claim) {
    look();
    claims.add(claim);
    if (!claim.isWatch()) {
      inferredSlots = held;
      claims.forEach(it -> inferredSlots += it.claim.wanted().max());
    }
  }

  /** Notes that the program looks for work. */
  void look() {
    if (isIdle()
        && (silentMillis() >= pauseMillis / 2 || clock.steady() - pausedAt > Minute.MILLIS)) {
      pauseMillis = silentMillis();
      pausedAt = clock.steady();
    }
    activeAt = clock.steady();
    hasLeft = false;
  }

  /** Takes a claim out of the auctions. */
  public void remove(OpenClaim claim) {
    claims.remove(claim);
    activeAt = clock.steady();
    boolean hasMoreRoom =
        claim.uncommitted() > 0 && !claim.isById() && held + claim.uncommitted() < slots();
    expectedUntil = hasMoreRoom ? activeAt + RETURN_MILLIS : 0;
  }

  /** Notes that the program has been told of a task, and will come for it. */
  public void expect() {
    expectedUntil = clock.steady() + RETURN_MILLIS;
  }

  /** Returns whether the next claim is due in a moment. */
  public boolean isOnItsWay() {
    return clock.steady() < expectedUntil;
  }

  /** Notes that the program has closed the connection of a claim. */
  public void leave() {
    hasLeft = true;
  }

  void addHeld(int tasks) {
    held += tasks;
    activeAt = clock.steady();
  }

  /** Returns the oldest claim that takes another task. */
  public Optional<OpenClaim> claimWithRoom() {
    return first(OpenClaim::hasRoom);
  }

  /** Returns the oldest claim that only watches. */
  public Optional<OpenClaim> watch() {
    return first(it -> it.isWatch() && !it.isById());
  }

  private Optional<OpenClaim> first(Predicate<OpenClaim> test) {
    for (OpenClaim claim : claims) {
      if (test.test(claim)) {
        return Optional.of(claim);
      }
    }
    return Optional.empty();
  }

  /** Returns the time since the latest claim or result; 0 while a claim waits. */
  public long silentMillis() {
    return claims.isEmpty() ? clock.steady() - activeAt : 0;
  }

  boolean isIdle() {
    return claims.isEmpty() && held == 0;
  }

  boolean isFull() {
    return held >= slots();
  }

  boolean hasLeft() {
    return hasLeft && isIdle();
  }

  int slots() {
    return load.slots() > 0 ? load.slots() : Math.max(held, inferredSlots);
  }

  // ---- as a bidder

  @Override
  public PeerId peer() {
    return id.peer();
  }

  @Override
  public boolean is(WorkerId worker) {
    return worker.isOutside()
        && worker.peer().equals(id.peer())
        && worker.session().equals(id.session());
  }

  @Override
  public Set<String> kinds() {
    return wanted.kinds();
  }

  @Override
  public Set<String> capabilities() {
    return wanted.capabilities();
  }

  /** Unlike a peer, a program needs all capabilities but the preferred ones. */
  @Override
  public boolean mayRun(Requirement requirement) {
    return wanted.accepts(requirement) && !TaskRow.Unfit.isAmong(requirement.avoided(), id);
  }

  @Override
  public boolean isDraining(String kind) {
    return isDrained();
  }

  boolean isDrained() {
    return drains.covers(name) || drains.covers(record.name);
  }

  @Override
  public boolean hasRoom(String kind) {
    return claimWithRoom().isPresent();
  }

  @Override
  boolean hasFreeSlot(String kind) {
    return hasRoom(kind);
  }

  @Override
  boolean hasSpareSlot(String kind) {
    return !claims.isEmpty() || (held < slots() && silentMillis() < PRESENT_MILLIS + pauseMillis);
  }

  @Override
  boolean isExpected() {
    return isOnItsWay() || watch().isPresent();
  }

  @Override
  boolean wasActiveWithin(long millis) {
    return !isIdle() || (!hasLeft && silentMillis() < millis + pauseMillis);
  }

  @Override
  int slots(String kind) {
    return slots();
  }

  /** Returns 1 while the program holds no task, and 0.5 when its slots are full, as for a peer. */
  @Override
  public double freeCapacity(String kind) {
    int tasks = held;
    if (performance(kind).runMillis().orElse(SHORT_MILLIS) >= SHORT_MILLIS) {
      for (OpenClaim claim : claims) {
        tasks += claim.uncommitted();
      }
    }
    return (double) slots() / (slots() + tasks);
  }

  @Override
  public double reputation() {
    return record.successRate();
  }

  @Override
  Performance toldPerformance(String kind) {
    return Performance.UNTRIED;
  }

  @Override
  public double resources() {
    return cpuPercent() == Heat.UNKNOWN_PERCENT ? USUAL_RESOURCES : 1 - cpuPercent() / 100.0;
  }

  @Override
  int cpuPercent() {
    return load.cpuPercent();
  }

  @Override
  public long turn() {
    return claims.isEmpty() ? Long.MAX_VALUE : claims.get(0).turn;
  }
}
