package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.placement.Candidate;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.protocols.tasks.activity.Minute;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Pauses;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.heads.LineHeads;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/** Answers {@link WorkerCall.GetWorkers}. */
public final class WorkerViews {
  /** The most bytes of workers, and again of demands, in one answer. */
  private static final int MAX_BYTES = 300 * 1024;

  /** The due tasks that one answer counts. The lines share this number. */
  private static final int MAX_COUNTED = 10_000;

  /** The lanes of tenants that one answer reads. */
  private static final int MAX_LANES = 1_000;

  /** The tasks with limits that are read in each line. */
  private static final int MAX_WITH_LIMITS = 1_000;

  private final LedgerState state;
  private final LedgerClock clock;
  private final Pauses pauses;
  private final LineHeads lines;
  private final Markets markets;
  private final WaitReasons reasons;

  public WorkerViews(Books books, Markets markets) {
    this.state = books.state();
    this.clock = books.clock();
    this.pauses = books.pauses();
    this.lines = books.queues().of(Line.Purpose.WORKER);
    this.markets = markets;
    this.reasons = new WaitReasons(books, markets);
  }

  public Answer.Workers answer(WorkerCall.GetWorkers call) {
    markets.tidy();
    List<WorkerView> workers = workers();
    if (state.has(Behaviour.CRASH_LOOPS)) {
      workers.addAll(markets.crashLoops().views());
    }
    List<Demand> demands = demands();
    workers.sort(
        Comparator.comparing(it ->
            it.kinds().stream().allMatch(kind -> kind.health() == WorkerView.Health.WORKING)));
    demands.sort(Comparator.comparingLong(it -> -it.oldestWaitMillis()));
    boolean isCut = cut(workers, WorkerView::bytes);
    isCut |= cut(demands, Demand::bytes);
    return new Answer.Workers(call.number(), workers, demands, state.drains().all(), isCut);
  }

  private static <T> boolean cut(List<T> all, ToIntFunction<T> size) {
    long bytes = 0;
    for (int i = 0; i < all.size(); i++) {
      bytes += size.applyAsInt(all.get(i));
      if (bytes > MAX_BYTES) {
        all.subList(i, all.size()).clear();
        return true;
      }
    }
    return false;
  }

  // ---- workers

  private List<WorkerView> workers() {
    Map<TrackRecord, Map<String, Integer>> running = new HashMap<>();
    for (TaskRecord task : state.heldTasks()) {
      markets
          .holderOf(task)
          .ifPresent(it ->
              running
                  .computeIfAbsent(it.record, any -> new HashMap<>())
                  .merge(task.content().readKind(), 1, Integer::sum));
    }
    List<WorkerView> views = new ArrayList<>();
    markets
        .workers()
        .collect(Collectors.groupingBy(it -> it.record, LinkedHashMap::new, Collectors.toList()))
        .forEach((record, bids) ->
            views.add(view(record, bids, running.getOrDefault(record, Map.of()))));
    return views;
  }

  private WorkerView view(TrackRecord record, List<Contender> bids, Map<String, Integer> running) {
    SortedSet<String> kinds = new TreeSet<>(running.keySet());
    bids.forEach(it -> kinds.addAll(it.kinds()));
    Contender latest = Collections.min(bids, Comparator.comparingLong(WorkerViews::silentMillis));
    int slots =
        latest instanceof WorkerAccount peer ? peer.allSlots() : slotsOfProgram(record, bids);
    return new WorkerView(
        record.name,
        bids.stream().flatMap(it -> it.capabilities().stream()).distinct().sorted().toList(),
        slots,
        running.values().stream().mapToInt(it -> it).sum(),
        latest.cpuPercent(),
        latest.reputation(),
        silentMillis(latest),
        bids.stream().anyMatch(Contender::isPresent),
        latest instanceof ProgramBid program ? program.isDrained() : slots == 0,
        kinds.stream()
            .map(it ->
                record.find(it).orElseGet(KindRecord::new).view(it, running.getOrDefault(it, 0)))
            .toList());
  }

  /**
   * Adds up the pools of a program. Bids with a kind in common stand for one pool, unless their
   * kinds have slots of their own.
   */
  private static int slotsOfProgram(TrackRecord record, List<Contender> bids) {
    Set<String> kinds = new HashSet<>();
    bids.forEach(it -> kinds.addAll(it.kinds()));
    kinds.removeIf(it -> record.ownSlots(it) == 0);
    int sum = kinds.stream().mapToInt(record::ownSlots).sum();
    int largest = 0;
    for (Contender bid : bids) {
      int slots = ((ProgramBid) bid).slots();
      sum += !bid.kinds().isEmpty() && Collections.disjoint(kinds, bid.kinds()) ? slots : 0;
      largest = Math.max(largest, slots);
      kinds.addAll(bid.kinds());
    }
    return Math.max(sum, largest);
  }

  private static long silentMillis(Contender worker) {
    return worker instanceof ProgramBid it ? it.silentMillis() : 0;
  }

  // ---- demands

  private List<Demand> demands() {
    Map<String, Demand> all = new TreeMap<>();
    Consumer<Demand> add = it -> all.merge(it.key(), it, Demand::plus);
    state.heldTasks().stream()
        .collect(
            Collectors.groupingBy(it -> it.content().readSpec().requirement(), Collectors.toList()))
        .forEach((requirement, tasks) -> add.accept(demandOfHeld(requirement, tasks)));
    Predicate<Bytes> mayStart = it -> !pauses.isPaused(Requirement.kindOf(it));
    countDue(mayStart, add);
    state
        .lanes()
        .backlogs(MAX_LANES)
        .forEach((line, tasks) -> {
          if (mayStart.test(line.requirement())) {
            add.accept(demand(line.requirement(), 0, List.of(), false).withDue(tasks));
          }
        });
    return new ArrayList<>(all.values());
  }

  private void countDue(Predicate<Bytes> mayStart, Consumer<Demand> add) {
    Map<String, Integer> permits = new HashMap<>();
    state
        .heldTasks()
        .forEach(it -> state.heldTask(it.id()).ifPresent(task -> takePermits(task, permits)));
    List<Place> heads = lines.due(mayStart);
    if (heads.size() > MAX_COUNTED) { // a read for each line would hold up the ledger for seconds
      oldestOfRequirements(heads)
          .forEach(it -> add.accept(demandOf(it.line(), List.of(it), true, permits)));
      return;
    }
    int most = shareOfLine(mayStart, heads.size());
    lines.due(mayStart, most).stream()
        .collect(Collectors.groupingBy(Place::line))
        .forEach((line, due) -> add.accept(demandOf(line, due, due.size() == most, permits)));
  }

  /** Returns the head of each requirement that has waited longest, for the oldest requirements. */
  private List<Place> oldestOfRequirements(List<Place> heads) {
    Stamp now = clock.stamp();
    Comparator<Place> oldestFirst = Comparator.comparingLong(it -> -it.waitMillis(now));
    Map<Bytes, Place> oldest = new LinkedHashMap<>();
    heads.forEach(
        it -> oldest.merge(it.line().requirement(), it, BinaryOperator.minBy(oldestFirst)));
    return oldest.values().stream().sorted(oldestFirst).limit(MAX_COUNTED).toList();
  }

  /** A holder counts as a worker unless it drains, even if it has not bid at this leader yet. */
  private Demand demandOfHeld(Bytes requirement, List<TaskRecord> tasks) {
    Demand demand = demand(requirement, tasks.size(), List.of(), false);
    List<PeerId> holders =
        tasks.stream()
            .filter(
                task -> markets.holderOf(task).filter(it -> it.isDraining(demand.kind())).isEmpty())
            .map(it -> it.award().orElseThrow().worker().peer())
            .toList();
    return demand.workers() > 0
        ? demand
        : demand.plus(
            new Demand(
                demand.kind(),
                demand.capabilities(),
                0,
                0,
                false,
                0,
                Set.copyOf(holders).size(),
                holders.size(),
                ""));
  }

  /** Returns how many tasks are counted in each line. Long lines get what short ones leave. */
  private int shareOfLine(Predicate<Bytes> mayStart, int count) {
    if (count <= 1) {
      return MAX_COUNTED;
    }
    int even = MAX_COUNTED / count;
    List<Place> first = lines.due(mayStart, even);
    int full =
        Collections.frequency(
            first.stream()
                .collect(Collectors.groupingBy(Place::line, Collectors.counting()))
                .values(),
            (long) even);
    return even + Math.max(0, MAX_COUNTED - first.size()) / Math.max(1, full);
  }

  /**
   * Counts the due tasks of a line. If its head has limits, the line shows only the first tasks of
   * each limit, and these may not all get their other permits.
   */
  private Demand demandOf(Line line, List<Place> due, boolean isCut, Map<String, Integer> permits) {
    if (rowOf(due.get(0)).limits().isEmpty()) {
      return demand(line.requirement(), 0, due, isCut || line.hasRounds());
    }
    List<Place> admitted = new ArrayList<>();
    for (Place place : due.subList(0, Math.min(due.size(), MAX_WITH_LIMITS))) {
      if (takePermits(rowOf(place), permits)) {
        admitted.add(place);
      }
    }
    return demand(line.requirement(), 0, admitted, true);
  }

  private TaskRow rowOf(Place place) {
    return state.findBrief(place.position().id()).orElseThrow();
  }

  /** Counts a task against its limits, unless one of them is full. */
  private static boolean takePermits(TaskRow task, Map<String, Integer> taken) {
    boolean fits =
        task.limits().stream().allMatch(it -> taken.getOrDefault(it.key(), 0) < it.max());
    if (fits) {
      task.limits().forEach(it -> taken.merge(it.key(), 1, Integer::sum));
    }
    return fits;
  }

  private Demand demand(Bytes bytes, long running, List<Place> due, boolean isAtLeast) {
    Market market = markets.of(bytes);
    String kind = market.requirement().kind();
    Map<TrackRecord, Integer> slots =
        market.candidates().stream()
            .map(Candidate::bidder)
            .filter(it -> it.wasActiveWithin(Minute.MILLIS) && it.rest(kind).isEmpty())
            .collect(Collectors.toMap(it -> it.record, it -> it.slots(kind), Math::max));
    return new Demand(
        kind,
        List.copyOf(market.requirement().capabilities()),
        running,
        due.size(),
        isAtLeast,
        due.isEmpty() ? 0 : due.get(0).waitMillis(clock.stamp()),
        slots.size(),
        slots.values().stream().mapToLong(it -> it).sum(),
        due.isEmpty() ? "" : reasons.of(due.get(0).position().id(), bytes).text());
  }
}
