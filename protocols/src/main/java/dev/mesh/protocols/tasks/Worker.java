package dev.mesh.protocols.tasks;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.Orders.AwardId;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.WorkerReport.Result;
import dev.mesh.protocols.tasks.WorkerReport.Returned;
import dev.mesh.protocols.tasks.WorkerReport.Running;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.WorkerId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The tasks that the ledger has awarded (assigned) to this peer. The host runs their handlers in
 * order, as many at once as the peer has slots. Each award runs at most once. Its result, and the
 * results of its steps, are kept until the ledger confirms them. Unconfirmed results are sent again
 * every {@value #REPEAT_AFTER_MILLIS} ms and after each change of leader. A pure state machine, not
 * thread-safe. Times are wall clock milliseconds.
 *
 * <p>{@link Offer} decides how many tasks the peer asks for.
 */
public final class Worker {
  /** A task that is held for this long is reported to the ledger. */
  private static final long REPORT_AFTER_MILLIS = 100;

  /**
   * The time after which a task is reported again. The ledger may have answered the earlier report
   * with an order to stop the run, and that order can be lost.
   */
  private static final long REPORT_AGAIN_AFTER_MILLIS = 3_000;

  /** A result that the ledger has not confirmed is sent again after this time. */
  private static final long REPEAT_AFTER_MILLIS = 1_000;

  /** A task that this peer holds. */
  private static final class Item {
    final AwardedTask award;

    /** The start of the run; 0 while the task waits for a slot. */
    long startedAt;

    Optional<String> progress = Optional.empty();
    Optional<Result> result = Optional.empty();

    /** The finished steps that the ledger has not stored yet, by name. */
    final Map<String, Result> steps = new LinkedHashMap<>();

    /**
     * The time of the latest report of this task; before the first report, the time when the award
     * arrived.
     */
    long reportedAt;

    /** Whether the present state of the task was reported. */
    boolean reported;

    Item(AwardedTask award, long now) {
      this.award = award;
      this.reportedAt = now;
    }

    AwardId id() {
      return new AwardId(award.id(), award.token());
    }

    long bytes() {
      long sum = award.bytes();
      for (Result step : steps.values()) {
        sum += step.output().length();
      }
      return sum + result.map(it -> it.output().length()).orElse(0);
    }

    /**
     * Returns the result if it can be reported now. A failed or suspended handler may run again, so
     * its result is held back until the ledger has stored its steps.
     */
    Optional<Result> resultToReport() {
      return result.filter(it -> it.outcome() == Outcome.SUCCESS || steps.isEmpty());
    }

    /** Returns whether the ledger still has to confirm a result. */
    boolean hasUnconfirmed() {
      return result.isPresent() || !steps.isEmpty();
    }
  }

  private final WorkerId id;
  private final long maxBytes;
  private final Offer offer;
  private final Map<String, Item> items = new HashMap<>();

  /** The awards that the host has not taken yet. */
  private List<AwardedTask> arrived = new ArrayList<>();

  /**
   * The number of awards that are running or waiting for a slot, including awards that are no
   * longer wanted.
   */
  private int held;

  private final Set<AwardId> running = new HashSet<>();
  private long bytes;
  private long latestStartAt;
  private boolean stopping;

  /** The number of awards that the leader has sent, according to its latest orders. */
  private long awardsSeen;

  /** The number of held tasks in the latest report. */
  private int reportedHeld;

  // Collected for the next report.
  private List<Result> newResults = new ArrayList<>();
  private List<Running> newRunning = new ArrayList<>();
  private List<Returned> newReturned = new ArrayList<>();
  private boolean hasNewLoad;

  /** The number of tasks that were given back before they started. */
  private long moved;

  /**
   * @param slots the number of tasks that run at once
   * @param maxBytes the maximum size of the payloads and results that the peer holds; further tasks
   *     are returned
   */
  public Worker(WorkerId id, int slots, long maxBytes) {
    this.id = id;
    this.maxBytes = maxBytes;
    this.offer = new Offer(slots);
  }

  /**
   * Updates the standing bid, which is this peer's offer to run tasks.
   *
   * @param open whether the peer accepts tasks
   * @param resources the free share of processor time or memory, whichever is smaller
   */
  public void offer(Set<String> kinds, Set<String> capabilities, boolean open, double resources) {
    offer.update(kinds, capabilities, open && !stopping, resources);
  }

  // ---- orders

  /**
   * Carries out the orders of the ledger's leader.
   *
   * @param withdraw a function that removes an award from the host's queue, or returns false if the
   *     run has already started
   * @return the runs to stop, because their results are no longer wanted
   */
  public List<AwardId> receive(Orders orders, Predicate<AwardId> withdraw, long now) {
    List<AwardId> stop = new ArrayList<>();
    if (orders.incarnation() != id.incarnation()) {
      return stop; // these orders were meant for an earlier incarnation
    } else if (orders.asksForBid()) {
      awardsSeen = 0;
    } else if (orders.awardsSent() > awardsSeen) { // otherwise these awards are late or duplicates
      awardsSeen = orders.awardsSent();
      orders.awards().forEach(award -> take(award, stop, now));
    }
    offer.received(orders.bid());
    orders.revoked().forEach(it -> find(it).ifPresent(item -> drop(item, stop)));
    orders.confirmed().forEach(it -> find(it).ifPresent(item -> drop(item, stop)));
    orders.stored().forEach(it -> find(it.run()).ifPresent(item -> stored(item, it.name())));
    orders.recalled().forEach(it -> find(it).ifPresent(item -> giveBack(item, withdraw)));
    return stop;
  }

  private Optional<Item> find(AwardId award) {
    return Optional.ofNullable(items.get(award.id()))
        .filter(item -> item.award.token() == award.token());
  }

  private void take(AwardedTask award, List<AwardId> stop, long now) {
    Item known = items.get(award.id());
    if (known != null && known.award.token() >= award.token()) {
      if (known.award.token() == award.token()) {
        addToReport(known, now); // the ledger has sent the award again, so it needs a report
      }
    } else if (stopping) {
      refuse(award, "the peer stops");
    } else if (bytes + award.bytes() > maxBytes) {
      refuse(award, "the peer holds too many bytes of payloads and results");
    } else {
      if (known != null) {
        drop(known, stop);
      }
      Item item = new Item(award, now);
      items.put(award.id(), item);
      arrived.add(award);
      held++;
      bytes += item.bytes();
    }
  }

  private void refuse(AwardedTask award, String why) {
    newReturned.add(new Returned(award.id(), award.token(), why));
  }

  private void drop(Item item, List<AwardId> stop) {
    remove(item);
    if (item.result.isEmpty()) {
      if (arrived.remove(item.award)) {
        held--;
      } else {
        stop.add(item.id());
      }
    }
  }

  private void remove(Item item) {
    items.remove(item.award.id());
    bytes -= item.bytes();
  }

  private void stored(Item item, String step) {
    Result confirmed = item.steps.remove(step);
    if (confirmed != null) {
      bytes -= confirmed.output().length();
      item.resultToReport().ifPresent(newResults::add);
    }
  }

  /** Gives a task back to the ledger unless it has started. */
  private void giveBack(Item item, Predicate<AwardId> withdraw) {
    if (item.result.isEmpty() && withdraw.test(item.id())) {
      remove(item);
      held--;
      moved++;
      refuse(item.award, "the peer's slots were busy");
    }
  }

  /**
   * Gives all open tasks back to the ledger, because this peer stops. From now on, the peer offers
   * no slots, and refuses awards that are still on their way.
   *
   * @return the runs to stop
   */
  public List<AwardId> giveBack() {
    stopping = true;
    offer.close();
    List<AwardId> stop = new ArrayList<>();
    for (Item item : List.copyOf(items.values())) {
      if (item.result.isEmpty()) {
        drop(item, stop);
        refuse(item.award, "the peer stops");
      }
    }
    return stop;
  }

  // ---- runs

  /**
   * Returns the awards that have arrived since the last call, for the host to run. Call {@link
   * #ended} later for each award that is not withdrawn.
   */
  public List<AwardedTask> takeAwards() {
    List<AwardedTask> taken = arrived;
    arrived = new ArrayList<>();
    return taken;
  }

  /** Records that a handler has started. */
  public void started(AwardId run, long now) {
    running.add(run);
    latestStartAt = now;
    find(run)
        .ifPresent(
            item -> {
              item.startedAt = now;
              item.reported = false;
            });
  }

  /**
   * Records a finished step of a run. The ledger stores the step, and then confirms it in {@link
   * Orders#stored}.
   */
  public void stepped(AwardId run, Step step, long now) {
    find(run)
        .ifPresent(
            item -> {
              Result result =
                  new Result(
                      run.id(),
                      run.token(),
                      item.startedAt,
                      Outcome.STEP,
                      step.runAt(id.peer()).toBytes());
              item.steps.put(step.name(), result);
              item.reportedAt = now;
              bytes += result.output().length();
              newResults.add(result);
            });
  }

  /**
   * Records the result of a run. Call this also for a run that was stopped before it started.
   *
   * @param output the result, or the error as UTF-8
   * @param nanos the duration of the run
   */
  public void ended(AwardId run, Outcome outcome, Bytes output, long nanos, long now) {
    held--;
    running.remove(run);
    find(run)
        .ifPresent(
            item -> {
              offer.recordRun(item.award.content().readKind(), outcome, nanos / 1e6, now);
              bytes += output.length();
              item.result =
                  Optional.of(new Result(run.id(), run.token(), item.startedAt, outcome, output));
              item.reportedAt = now;
              item.resultToReport().ifPresent(newResults::add);
            });
  }

  /** Records the progress of a run. */
  public void progress(AwardId run, String text) {
    find(run)
        .ifPresent(
            item -> {
              item.progress = Optional.of(text);
              item.reported = false;
            });
  }

  // ---- reports

  private void addToReport(Item item, long now) {
    item.reportedAt = now;
    item.reported = true;
    newResults.addAll(item.steps.values());
    item.resultToReport().ifPresent(newResults::add);
    if (item.result.isEmpty()) {
      newRunning.add(
          new Running(item.award.id(), item.award.token(), item.startedAt, item.progress));
    }
  }

  /**
   * Repeats results that the ledger has not confirmed, and reports tasks that take long. Call it
   * about ten times a second while the worker is not idle, and now and then otherwise.
   */
  public void tick(long now) {
    if (running.size() >= offer.slots()) {
      offer.slotsBusyFor(now - latestStartAt);
    }
    offer.refresh(now);
    hasNewLoad = reportedHeld != held;
    for (Item item : items.values()) {
      long silence = now - item.reportedAt;
      if (item.hasUnconfirmed() ? silence >= REPEAT_AFTER_MILLIS : isReportDue(item, silence)) {
        addToReport(item, now);
      }
    }
  }

  private static boolean isReportDue(Item item, long silence) {
    return silence >= (item.reported ? REPORT_AGAIN_AFTER_MILLIS : REPORT_AFTER_MILLIS);
  }

  /** Reports everything to the new leader of the ledger. */
  public void leaderChanged(long now) {
    awardsSeen = 0;
    reportedHeld = 0;
    hasNewLoad = false;
    offer.leaderChanged();
    newResults.clear();
    newRunning.clear();
    items.values().forEach(item -> addToReport(item, now));
  }

  /** Returns the next report to the ledger's leader, if there is news. */
  public Optional<WorkerReport> report(long now) {
    boolean hasNews =
        hasNewLoad
            || offer.hasRoomAgain(reportedHeld, held)
            || offer.isDue(now)
            || !newResults.isEmpty()
            || !newRunning.isEmpty()
            || !newReturned.isEmpty();
    if (!hasNews) {
      return Optional.empty();
    }
    WorkerReport report =
        new WorkerReport(
            id, offer.take(now), held, awardsSeen, newResults, newRunning, newReturned);
    reportedHeld = held;
    hasNewLoad = false;
    newResults = new ArrayList<>();
    newRunning = new ArrayList<>();
    newReturned = new ArrayList<>();
    return Optional.of(report);
  }

  // ---- statistics

  public int running() {
    return running.size();
  }

  public int waiting() {
    return held - running.size();
  }

  public int slots() {
    return offer.slots();
  }

  public long moved() {
    return moved;
  }

  /**
   * Returns whether {@link #tick} has nothing to do: this peer holds no task, and the ledger knows
   * its bid.
   */
  public boolean isIdle() {
    return items.isEmpty() && offer.isReceived() && reportedHeld == 0;
  }
}
