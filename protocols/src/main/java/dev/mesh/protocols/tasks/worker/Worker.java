package dev.mesh.protocols.tasks.worker;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.Orders.StepId;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.messages.WorkerReport.Returned;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The tasks that the ledgers have awarded (assigned) to this peer. The host runs their handlers in
 * order, as many at once as the peer has slots. Each award runs at most once. Its result, and the
 * results of its steps, are kept until its ledger confirms them. Unconfirmed results are sent again
 * every second and after each change of leader. A pure state machine, not thread-safe. {@code now}
 * is in milliseconds of a monotonic clock.
 *
 * <p>{@link Offer} decides how many tasks the peer asks for. Every ledger gets the same bid, and
 * learns how many tasks the peer holds in all. If several ledgers fill the same free slot, they
 * recall the tasks that wait.
 */
public final class Worker {
  private final WorkerId id;
  private final long maxBytes;
  private final Offer offer;
  private final List<LedgerReports> ledgers;
  private final Map<String, HeldTask> items = new HashMap<>();

  /** The awards that the host has not taken yet. */
  private List<AwardedTask> arrived = new ArrayList<>();

  private final HeldCounts held = new HeldCounts();

  private final List<StepId> stored = new ArrayList<>();
  private final Set<AwardId> running = new HashSet<>();
  private long bytes;

  private boolean stopping;

  /** The number of tasks that were given back before they started. */
  private long moved;

  /**
   * @param slots the number of tasks that run at once
   * @param maxBytes the maximum size of the payloads and results that the peer holds; further tasks
   *     are returned
   * @param ledgers the number of ledgers of the mesh
   */
  public Worker(WorkerId id, int slots, long maxBytes, int ledgers) {
    this.id = id;
    this.maxBytes = maxBytes;
    this.offer = new Offer(slots);
    this.ledgers = Stream.generate(LedgerReports::new).limit(ledgers).toList();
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

  /** Changes the number of tasks that run at once. With 0, the peer takes no tasks. */
  public void updateSlots(int slots) {
    offer.updateSlots(slots);
  }

  /** Sets the kinds that have slots of their own, with the numbers. Needs feature level 2. */
  public void updateOwnSlots(Map<String, Integer> slots) {
    offer.updateOwnSlots(slots);
  }

  /** Tells the load of the machine's processors in the standing bid. Needs feature level 4. */
  public void updateCpu(int percent) {
    offer.updateCpu(percent);
  }

  /** Names the shards of hash placement that this peer hosts in the standing bid. */
  public void updateShards(Set<Integer> hosted) {
    offer.updateShards(hosted);
  }

  // ---- orders

  /**
   * Carries out the orders of a ledger's leader.
   *
   * @param withdraw a function that removes an award from the host's queue, or returns false if the
   *     run has already started
   * @return the runs to stop, because their results are no longer wanted
   */
  public List<AwardId> receive(int ledger, Orders orders, Predicate<AwardId> withdraw, long now) {
    List<AwardId> stop = new ArrayList<>();
    if (orders.incarnation() != id.incarnation()) {
      return stop; // these orders were meant for an earlier incarnation
    }
    LedgerReports reports = ledgers.get(ledger);
    if (reports.receive(orders)) {
      orders.awards().forEach(award -> take(award, reports, stop, now));
    }
    orders.revoked().forEach(it -> find(it).ifPresent(item -> revoke(item, stop)));
    orders.confirmed().forEach(it -> find(it).ifPresent(item -> drop(item, stop)));
    orders.stored().forEach(it -> find(it.run()).ifPresent(item -> stored(item, it, now)));
    orders.recalled().forEach(it -> find(it).ifPresent(item -> giveBack(item, withdraw)));
    return stop;
  }

  private Optional<HeldTask> find(AwardId award) {
    return Optional.ofNullable(items.get(award.id()))
        .filter(item -> item.award.token() == award.token());
  }

  private void take(AwardedTask award, LedgerReports ledger, List<AwardId> stop, long now) {
    HeldTask known = items.get(award.id());
    if (known != null && known.award.token() >= award.token()) {
      if (known.award.token() == award.token()) {
        known.report(now); // the ledger has sent the award again, so it needs a report
      }
    } else if (stopping) {
      refuse(award, ledger, "the peer stops");
    } else if (bytes + award.bytes() > maxBytes) {
      refuse(award, ledger, "the peer holds too many bytes of payloads and results");
    } else {
      if (known != null) {
        drop(known, stop);
      }
      HeldTask item = new HeldTask(award, ledger, now);
      items.put(award.id(), item);
      arrived.add(award);
      held.add(item.id(), award.content().readKind());
      bytes += item.bytes();
    }
  }

  private static void refuse(AwardedTask award, LedgerReports ledger, String why) {
    ledger.add(new Returned(award.id(), award.token(), why));
  }

  private void drop(HeldTask item, List<AwardId> stop) {
    remove(item);
    if (item.result.isEmpty()) {
      if (arrived.remove(item.award)) {
        held.remove(item.id());
      } else {
        stop.add(item.id());
      }
    }
  }

  private void revoke(HeldTask item, List<AwardId> stop) {
    boolean isIdle = item.result.isPresent() || arrived.contains(item.award);
    drop(item, stop);
    if (item.result.isPresent()) {
      // The result may be lost or late, so the ledger hears again what a clean-up depends on.
      List<StepCommand> late = lateResultsIn(item.result.get().commands());
      reportStop(item.id(), Stream.concat(item.unconfirmedMark().stream(), late.stream()).toList());
    }
    if (isIdle) {
      left(item.id());
    }
  }

  private void remove(HeldTask item) {
    items.remove(item.award.id());
    bytes -= item.bytes();
  }

  private void stored(HeldTask item, StepId confirmation, long now) {
    bytes -= item.bytes();
    if (confirmation.isCancel() || item.stored(confirmation, now)) {
      stored.add(confirmation);
    }
    bytes += item.bytes();
  }

  /**
   * Returns the runs that may go on, because the ledger has stored their commands, and those that
   * must learn of a cancel.
   */
  public List<StepId> takeStored() {
    List<StepId> taken = List.copyOf(stored);
    stored.clear();
    return taken;
  }

  /** Gives a task back to the ledger unless it has started. */
  private void giveBack(HeldTask item, Predicate<AwardId> withdraw) {
    if (item.result.isEmpty() && withdraw.test(item.id())) {
      remove(item);
      held.remove(item.id());
      moved++;
      refuse(item.award, item.ledger, "the peer's slots were busy");
    }
  }

  /**
   * Gives back the tasks that have not started, because this peer stops; running ones go on. From
   * now on, the peer offers no slots, and refuses awards that are still on their way.
   *
   * @param withdraw as for {@link #receive}
   */
  public void finish(Predicate<AwardId> withdraw) {
    stopping = true;
    offer.close();
    for (HeldTask item : List.copyOf(items.values())) {
      if (item.result.isEmpty() && (arrived.remove(item.award) || withdraw.test(item.id()))) {
        remove(item);
        held.remove(item.id());
        refuse(item.award, item.ledger, "the peer stops");
      }
    }
  }

  /** Returns whether this peer stops, holds no task, and the ledgers have confirmed all results. */
  public boolean hasFinished() {
    return stopping && items.isEmpty();
  }

  /**
   * Gives all open tasks back to the ledger, also running ones. Closes the offer like {@link
   * #finish}.
   *
   * @return the runs to stop
   */
  public List<AwardId> giveBack() {
    stopping = true;
    offer.close();
    List<AwardId> stop = new ArrayList<>();
    for (HeldTask item : List.copyOf(items.values())) {
      if (item.result.isEmpty()) {
        drop(item, stop);
        refuse(item.award, item.ledger, "the peer stops");
      }
    }
    return stop;
  }

  /**
   * Gives a running task back to the ledger if this peer stops, and otherwise does nothing.
   *
   * @return the runs to stop
   */
  public List<AwardId> giveBackIfStopping(AwardId run) {
    return stopping ? giveBackRunning(run) : List.of();
  }

  private List<AwardId> giveBackRunning(AwardId run) {
    List<AwardId> stop = new ArrayList<>();
    Optional<HeldTask> item = find(run).filter(it -> it.result.isEmpty());
    if (item.isPresent()) {
      drop(item.get(), stop);
      refuse(
          item.get().award, item.get().ledger, stopping ? "the peer stops" : "it needs a new run");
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

  /**
   * Records that a handler has started.
   *
   * @param startedAt the start in mesh time, which users see
   */
  public void started(AwardId run, long startedAt, long now) {
    running.add(run);
    offer.poolOf(held.kindOf(run)).latestStartAt = now;
    find(run)
        .ifPresent(item -> {
          item.startedAt = startedAt;
          item.reported = false;
        });
  }

  /**
   * Records the commands of a run that goes on. The run must wait until {@link #takeStored} names
   * it, before it has further commands.
   */
  public void stepped(AwardId run, List<StepCommand> commands, long now) {
    Result steps = new Result(run.id(), run.token(), 0, Outcome.STEP, Bytes.EMPTY, commands);
    find(run)
        .ifPresentOrElse(
            item -> send(item, steps, false, now), () -> reportStop(run, lateResultsIn(commands)));
  }

  private void send(HeldTask item, Result result, boolean isEnd, long now) {
    bytes -= item.bytes();
    item.send(result, isEnd, now);
    bytes += item.bytes();
  }

  /**
   * Records the result of a run. Call this also for a run that was stopped before it started.
   *
   * @param result has all commands that are not confirmed; its time of start is ignored
   * @param nanos the duration of the run
   */
  public void ended(Result result, long nanos, long now) {
    AwardId run = new AwardId(result.id(), result.token());
    if (result.outcome() == Outcome.STEP) {
      giveBackRunning(run); // an exact run has ended between two steps
    }
    held.remove(run);
    boolean hasStarted = running.remove(run);
    HeldTask item = find(run).orElse(null);
    if (item != null) {
      offer.recordRun(item.award.content().readKind(), result.outcome(), nanos / 1e6, now);
      send(item, result.startedAt(item.startedAt), true, now);
      return;
    }
    List<StepCommand> late = lateResultsIn(result.commands());
    // If the task was cancelled, only this report tells the ledger that it needs a clean-up.
    boolean hasBegun =
        result.commands().contains(StepCommand.Store.BEGUN)
            || result.commands().contains(StepCommand.Store.EXACT);
    Stream<StepCommand> marks =
        Stream.<StepCommand>of(
                StepCommand.Store.BEGUN, StepCommand.Store.EXACT, StepCommand.Store.WORKING)
            .filter(it -> hasBegun && result.commands().contains(it));
    reportStop(run, Stream.concat(marks, late.stream()).toList());
    boolean endsHold = hasBegun && late.isEmpty();
    if (!endsHold && !stopping && (!hasStarted || result.outcome() != Outcome.STEP)) {
      left(run);
    }
  }

  private void reportStop(AwardId run, List<StepCommand> commands) {
    if (!commands.isEmpty()) {
      ledgerOf(run).add(new Result(run.id(), run.token(), 0, Outcome.STEP, Bytes.EMPTY, commands));
    }
  }

  private static List<StepCommand> lateResultsIn(List<StepCommand> commands) {
    return List.copyOf(StepCommand.Store.lateResultsIn(commands));
  }

  /**
   * Records that the last thread of a stopped run has left it, after {@link #ended}. A clean-up may
   * wait for that.
   */
  public void left(AwardId run) {
    if (find(run).isEmpty()) {
      ledgerOf(run).add(new Returned(run.id(), run.token(), "its run was stopped"));
    }
  }

  private LedgerReports ledgerOf(AwardId run) {
    return ledgers.get(LedgerId.numberOf(run.id(), ledgers.size()));
  }

  /** Records the progress of a run. */
  public void progress(AwardId run, String text) {
    find(run)
        .ifPresent(item -> {
          item.progress = Optional.of(text);
          item.reported = false;
        });
  }

  // ---- reports

  /**
   * Repeats results that the ledger has not confirmed, and reports tasks that take long. Call it
   * about ten times a second while the worker is not idle, and now and then otherwise.
   */
  public void tick(long now) {
    Map<SlotPool, Integer> busy = new HashMap<>(Map.of(offer.poolOf(""), 0));
    running.forEach(run -> busy.merge(offer.poolOf(held.kindOf(run)), 1, Integer::sum));
    busy.forEach((pool, count) -> pool.checkBusy(count, now));
    offer.refresh(now);
    ledgers.forEach(ledger -> ledger.compareLoad(held.loadFor(offer.bid())));
    for (HeldTask item : items.values()) {
      if (item.isReportDue(now)) {
        item.report(now);
      }
    }
  }

  /** Reports everything to the new leader of a ledger. */
  public void leaderChanged(int ledger, long now) {
    LedgerReports reports = ledgers.get(ledger);
    reports.leaderChanged();
    items.values().stream().filter(it -> it.ledger == reports).forEach(it -> it.report(now));
  }

  /** Returns the next report to the leader of a ledger, if there is news. */
  public Optional<WorkerReport> report(int ledger, long now) {
    return ledgers.get(ledger).take(id, offer.bid(), held.loadFor(offer.bid()), now);
  }

  // ---- statistics

  public int running() {
    return running.size();
  }

  public int waiting() {
    return held.total() - running.size();
  }

  public long moved() {
    return moved;
  }

  /**
   * Returns whether {@link #tick} has nothing to do: this peer holds no task, and all ledgers know
   * its bid.
   */
  public boolean isIdle() {
    return items.isEmpty() && ledgers.stream().allMatch(it -> it.isIdle(offer.bid()));
  }
}
