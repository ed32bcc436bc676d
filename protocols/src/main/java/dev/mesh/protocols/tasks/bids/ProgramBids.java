package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.WantedCapability;
import dev.mesh.protocols.tasks.activity.Minute;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The programs outside the mesh that hold tasks, or have asked this leader in the last minute.
 *
 * <p>A program is known by its name and its session, because programs with one token share a name.
 * But some programs take a new session for each claim, or each second. So a session shares the
 * record of its name until it is known to last. A program that names its instance keeps one record
 * for all its sessions.
 */
public final class ProgramBids {
  /**
   * Beyond so many bids without a claim or a task, those that were silent longest are forgotten.
   */
  private static final int MAX_IDLE = 1_000;

  /** The offer of a program that has not asked this leader for any known task yet. */
  private static final WorkerCall.Wanted NOTHING =
      new WorkerCall.Wanted(Set.of(), Set.of(), Optional.empty(), 0);

  /** A session lasts if its claims tell the program's slots, or lie further apart than this. */
  private static final long LASTING_MILLIS = 2_000;

  private static final class Program {
    final long since;
    final Map<WorkerCall.Wanted, ProgramBid> bids = new LinkedHashMap<>(2);
    TrackRecord record;

    Program(TrackRecord record, long since) {
      this.record = record;
      this.since = since;
    }
  }

  private final LedgerState state;
  private final LedgerClock clock;
  private final LongSupplier turns;
  private final Runnable onChange;

  /** The programs by their names and sessions; the ids have no incarnation. */
  private final Map<WorkerId, Program> programs = new LinkedHashMap<>();

  private final Map<WorkerName, TrackRecord> records = new HashMap<>();

  /** The holder of each task that a program has. */
  private final Map<String, ProgramBid> holders = new HashMap<>();

  /**
   * @param onChange runs when a bid has come or gone
   */
  ProgramBids(LedgerState state, LedgerClock clock, LongSupplier turns, Runnable onChange) {
    this.state = state;
    this.clock = clock;
    this.turns = turns;
    this.onChange = onChange;
    for (TaskRecord task : state.heldTasks()) {
      WorkerId holder = task.award().orElseThrow().worker();
      if (holder.isOutside()) {
        holds(bidOf(new WorkerId(holder.peer(), 0, holder.session()), NOTHING), task.id());
      }
    }
  }

  /** Adds a claim to the bid of its program. */
  public OpenClaim open(PeerId caller, WorkerCall.Claim claim, WorkerCall.Load load, long until) {
    WorkerId id =
        new WorkerId(
            claim.worker().peer(),
            0,
            claim.ownsSession() ? Optional.empty() : claim.worker().session());
    ProgramBid bid = bidOf(id, offerOf(claim.wanted()));
    identify(id, claim, load);
    OpenClaim open = new OpenClaim(caller, claim, bid, until, turns.getAsLong());
    if (!open.isById()
        && bid.update(load)
        && id.session().isPresent()
        && !isPartOfFullPool(id, bid)) {
      bid.record.noteSlots(bid.kinds(), load.slots());
    }
    bid.add(open);
    return open;
  }

  /** A claim by id shows that the program takes such tasks, whatever else the claim says. */
  private WorkerCall.Wanted offerOf(WorkerCall.Wanted wanted) {
    if (wanted.task().isEmpty()) {
      return new WorkerCall.Wanted(wanted.kinds(), wanted.capabilities(), Optional.empty(), 0);
    }
    Optional<Requirement> task =
        state.findBrief(wanted.task().get()).map(it -> Requirement.fromBytes(it.requirement()));
    if (task.isEmpty()) {
      return NOTHING;
    }
    Set<String> capabilities = new HashSet<>(wanted.capabilities());
    task.get().capabilities().stream()
        .flatMap(it -> WantedCapability.parse(it).stream())
        .filter(it -> it.level() != WantedCapability.Level.PREFERRED)
        .forEach(it -> capabilities.add(it.name()));
    return new WorkerCall.Wanted(Set.of(task.get().kind()), capabilities, Optional.empty(), 0);
  }

  /** A full program may ask for some of its kinds, to end a deadlock. */
  private boolean isPartOfFullPool(WorkerId id, ProgramBid bid) {
    return of(id).stream().anyMatch(it -> it.isFull() && it.kinds().containsAll(bid.kinds()));
  }

  /** Gives a session its own record, once a claim shows whose session it is. */
  private void identify(WorkerId id, WorkerCall.Claim claim, WorkerCall.Load load) {
    Program program = programs.get(id);
    boolean lasts =
        load.slots() > 0
            || !load.instance().isEmpty()
            || (!claim.repeated() && clock.steady() - program.since > LASTING_MILLIS);
    if (lasts
        && id.session().isPresent()
        && (program.record.name.instance().isEmpty()
            || (!load.instance().isEmpty()
                && !load.instance().equals(program.record.name.instance())))) {
      WorkerName name =
          load.instance().isEmpty()
              ? WorkerName.of(id.peer(), id.session(), true)
              : new WorkerName(id.peer().value(), load.instance(), true);
      program.record = recordOf(name);
      program.bids.values().forEach(it -> it.record = program.record);
      onChange.run();
    }
  }

  private ProgramBid bidOf(WorkerId id, WorkerCall.Wanted offer) {
    Program program =
        programs.computeIfAbsent(
            id,
            any ->
                new Program(
                    recordOf(WorkerName.of(id.peer(), Optional.empty(), true)), clock.steady()));
    if (!program.bids.containsKey(offer)) {
      program.bids.put(offer, new ProgramBid(id, offer, program.record, state.drains(), clock));
      onChange.run();
    }
    return program.bids.get(offer);
  }

  private TrackRecord recordOf(WorkerName name) {
    return records.computeIfAbsent(name, any -> new TrackRecord(name, clock.steady()));
  }

  /** Notes a committed award. */
  public void holds(ProgramBid bid, String task) {
    release(task);
    holders.put(task, bid);
    bid.addHeld(1);
  }

  /** Notes that no program holds a task any more. */
  public void release(String task) {
    ProgramBid holder = holders.remove(task);
    if (holder != null) {
      holder.addHeld(-1);
    }
  }

  /** Returns whether tasks of a kind are held, also by programs that have not asked this leader. */
  boolean mayHold(String kind) {
    return !holders.isEmpty() && state.kinds().get(kind, Counter.HELD) > 0;
  }

  Optional<ProgramBid> holderOf(String task) {
    return Optional.ofNullable(holders.get(task));
  }

  /** Returns whether a program is drained, and holds no task that may be waiting for another. */
  public boolean isDrainedAndEmpty(ProgramBid bid) {
    return bid.isDrained() && holders.values().stream().noneMatch(it -> it.record == bid.record);
  }

  /** Returns the bids of the program with this name and session. */
  public Collection<ProgramBid> of(WorkerId worker) {
    Program program = programs.get(new WorkerId(worker.peer(), 0, worker.session()));
    return program == null ? List.of() : program.bids.values();
  }

  List<ProgramBid> ofSession(String session) {
    return programs.entrySet().stream()
        .filter(it -> it.getKey().session().filter(session::equals).isPresent())
        .flatMap(it -> it.getValue().bids.values().stream())
        .toList();
  }

  /** Returns whether a kind of this program has room or not, whatever its other kinds do. */
  public boolean hasOwnSlots(WorkerId worker, String kind) {
    return worker.isOutside() && of(worker).stream().anyMatch(it -> it.record.isApart(kind));
  }

  public Stream<ProgramBid> all() {
    return programs.values().stream().flatMap(it -> it.bids.values().stream());
  }

  /** Forgets the silent bids, and those that a later one of the same record has replaced. */
  void forgetSilent() {
    Set<List<Object>> offers = new HashSet<>();
    Set<ProgramBid> kept = new HashSet<>();
    for (ProgramBid it :
        all().sorted(Comparator.comparingLong(ProgramBid::silentMillis)).toList()) {
      boolean isLatest = offers.add(List.of(it.record, it.kinds(), it.capabilities()));
      if (it.isIdle()
          && kept.size() < MAX_IDLE
          && it.silentMillis() <= (isLatest ? Minute.MILLIS : LASTING_MILLIS)) {
        kept.add(it);
      }
    }
    for (Program program : programs.values()) {
      if (program.bids.values().removeIf(it -> it.isIdle() && !kept.contains(it))) {
        onChange.run();
      }
    }
    programs.values().removeIf(it -> it.bids.isEmpty());
    records.values().retainAll(all().map(it -> it.record).collect(Collectors.toSet()));
  }
}
