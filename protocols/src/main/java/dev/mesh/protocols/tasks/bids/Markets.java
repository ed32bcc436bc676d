package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.activity.BidView;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Pauses;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.heads.Queues;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** All workers that a leader knows, and the {@link Market} for each requirement. */
public final class Markets {
  /** The cache of markets is emptied when it has this many more than there are lines. */
  private static final int MORE_MARKETS = 1_000;

  private final LedgerClock clock;
  private final Pauses pauses;
  private final Queues queues;

  /** The markets by the binary form of their requirements. */
  private final Map<Bytes, Market> markets = new HashMap<>();

  private final WorkerAccounts peers;
  private final ProgramBids programs;
  private final Learning learning;
  private final CrashLoops crashLoops;
  private final RecentAuctions recent = new RecentAuctions();
  private long turns;

  public Markets(Books books, HashPlacement ring) {
    this.clock = books.clock();
    this.pauses = books.pauses();
    this.queues = books.queues();
    this.peers = new WorkerAccounts(ring, clock, () -> ++turns);
    this.programs = new ProgramBids(books.state(), clock, () -> ++turns, this::update);
    this.learning = new Learning(books, this::workers);
    this.crashLoops = new CrashLoops(clock);
  }

  public WorkerAccounts peers() {
    return peers;
  }

  public ProgramBids programs() {
    return programs;
  }

  public Learning learning() {
    return learning;
  }

  CrashLoops crashLoops() {
    return crashLoops;
  }

  /**
   * Notes that the worker of a held task is lost.
   *
   * @param isNextLossLast whether the task will fail if it loses another worker
   */
  public void lost(TaskRow task, String why, boolean isNextLossLast) {
    Optional<Contender> worker = holderOf(task.record());
    worker.ifPresent(it -> crashLoops.lost(it, task.record(), why));
    worker.filter(any -> isNextLossLast).ifPresent(it -> learning.lostForLastTime(it, task));
  }

  Stream<Contender> workers() {
    return Stream.concat(peers.present().stream(), programs.all());
  }

  /** Returns the worker that holds a task, unless this leader has not heard from that peer. */
  public Optional<Contender> holderOf(TaskRecord task) {
    WorkerId holder = task.award().orElseThrow().worker();
    return holder.isOutside()
        ? programs.holderOf(task.id()).map(it -> it)
        : peers.find(holder).map(it -> it);
  }

  /**
   * Call this after workers have come, gone or changed their offers, and after a pause or a drain.
   */
  public void update() {
    markets.clear();
  }

  /**
   * Forgets silent programs, and ends rests that have lost their reason. Call this now and then.
   */
  public void tidy() {
    programs.forgetSilent();
    learning.checkRests();
  }

  /** Returns the market of a requirement. It has no workers while the kind is paused. */
  public Market of(Bytes bytes) {
    Market known = markets.get(bytes);
    if (known != null) {
      return known;
    } else if (markets.size() > queues.lines() + MORE_MARKETS) {
      markets.clear();
    }
    Requirement requirement = Requirement.fromBytes(bytes);
    List<Contender> workers = pauses.isPaused(requirement.kind()) ? List.of() : workers().toList();
    Market market = new Market(requirement, workers, peers.ring(), learning, clock);
    markets.put(Bytes.wrap(bytes.toArray()), market); // the slice would keep a message in the heap
    return market;
  }

  /** Notes the outcome of an auction. Call this before the winner's load changes. */
  public void sold(Market market, String id, Contender winner, BidView.Fate how) {
    recent.add(id, market.bids(id, Optional.of(winner), how));
    winner.won(market.requirement().kind(), learning.failuresOf(id));
  }

  /** Notes an award without an auction. */
  public void assigned(String id) {
    recent.add(id, List.of());
  }

  /** Notes that a program has got a task by its id. That is a probe if the program rests. */
  public void picked(String id, String kind, ProgramBid program) {
    assigned(id);
    program.won(kind, learning.failuresOf(id));
  }

  /**
   * Returns those of some due tasks that a program would get with claims, in their order. A program
   * that looks for work is present, like one that claims.
   */
  public List<Place> offeredTo(String session, Set<String> kinds, List<Place> due) {
    List<ProgramBid> bids = programs.ofSession(session);
    bids.stream().filter(it -> !Collections.disjoint(it.kinds(), kinds)).forEach(ProgramBid::look);
    if (bids.isEmpty()) {
      return due;
    }
    ProgramBid program = bids.get(0);
    Map<Rest, Integer> probes = new HashMap<>();
    List<Place> offered = new ArrayList<>();
    for (Place task : program.isDrained() ? List.<Place>of() : due) {
      Market market = of(task.line().requirement());
      if (market.wouldGive(program, task.position().id())
          && market
              .restOf(program)
              .map(it -> probes.merge(it, 1, Integer::sum) <= it.dueProbes(clock.steady()))
              .orElse(true)) {
        offered.add(task);
      }
    }
    return offered;
  }

  /** Returns the present bids for a task if it waits, and otherwise those of its latest award. */
  public Answer.Bids bids(WorkerCall.GetBids call, Optional<TaskRow> waiting) {
    return waiting
        .map(it ->
            RecentAuctions.best(
                call.number(),
                of(it.requirement()).bids(call.id(), Optional.empty(), BidView.Fate.WON),
                0))
        .orElseGet(() -> recent.find(call));
  }
}
