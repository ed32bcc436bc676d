package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.caller.CallQueues;
import dev.mesh.protocols.tasks.caller.KnownLeader;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.worker.Worker;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** A peer with its worker, its calls, and a replica of each ledger. */
final class SimulatedPeer {
  final PeerId id;
  private final World world;

  private final Set<String> kinds = new HashSet<>(Set.of(Plan.WORK, Plan.OTHER, Plan.NOTIFY));

  private final Set<AwardId> inOwnSlots = new HashSet<>();

  /** The tasks that wait for a slot. */
  private final Deque<AwardedTask> queue = new ArrayDeque<>();

  private final Map<AwardId, Handler> runs = new HashMap<>();
  private List<SimulatedReplica> replicas;
  private long incarnation;
  private boolean isUp;
  private boolean isFlushDue;
  private List<KnownLeader> leaders;
  private CallQueues calls;
  private Worker worker;

  SimulatedPeer(World world, PeerId id) {
    this.world = world;
    this.id = id;
    replaceDisk();
  }

  /** Gives the peer a new replica of each ledger. */
  void replaceDisk() {
    replicas = world.ledgers.stream().map(it -> new SimulatedReplica(world, it)).toList();
  }

  /** Returns the capabilities of a worker. The second peer and the second program have all. */
  static Set<String> capabilitiesOf(PeerId worker) {
    return switch (worker.value()) {
      case "a", "program0" -> Set.of("gpu");
      case "b", "program1" -> Set.of("gpu", "ssd");
      default -> Set.of();
    };
  }

  boolean isUp() {
    return isUp;
  }

  long incarnation() {
    return incarnation;
  }

  SimulatedReplica replicaOf(SimulatedLedger ledger) {
    return replicas.get(ledger.id.number());
  }

  // ---- starts and stops

  /** Starts the peer. Only its checkpoints and the logs have survived. */
  void start() {
    isUp = true;
    incarnation++;
    isFlushDue = false;
    replicas.forEach(SimulatedReplica::start);
    leaders = Stream.generate(KnownLeader::new).limit(replicas.size()).toList();
    calls =
        new CallQueues(
            replicas.size(), 1 << 20, world.callers::nextNumber, world.callers::finished);
    worker =
        new Worker(new WorkerId(id, incarnation), world.scenario.slots(), 1 << 20, replicas.size());
    worker.updateOwnSlots(ownSlots());
    worker.offer(kinds, capabilitiesOf(id), true, 1);
    world.ledgers.forEach(ledger -> ledger.announceTo(this));
  }

  /** Gives all tasks back, as a peer does before it stops. */
  void giveBack() {
    worker.finish(this::withdraw);
    worker.giveBack().forEach(this::stop);
    flush();
  }

  void crash() {
    isUp = false;
    queue.clear();
    runs.clear();
    world.callers.crashed(this);
    world.programs.crashed(this);
  }

  void addKind(String kind) {
    kinds.add(kind);
    worker.offer(kinds, capabilitiesOf(id), true, 1);
  }

  /** Runs an action after some time, unless the peer has crashed by then. */
  void later(long millis, Runnable action) {
    long planned = incarnation;
    world.events.after(
        millis,
        () -> {
          if (isUp && incarnation == planned) {
            action.run();
            flush();
          }
        });
  }

  void tick() {
    if (world.hasTroubledWorkers() && world.draws.chance(20)) {
      worker.updateCpu(world.draws.pick(List.of(10, 50, 90)));
    }
    worker.tick(world.now());
    calls.tick(world.now());
    replicas.forEach(SimulatedReplica::tick);
    flush();
  }

  /** Returns whether the peer has no run, no unconfirmed result and no call. */
  boolean isIdle() {
    return runs.isEmpty() && worker.isIdle() && calls.isIdle();
  }

  // ---- messages

  void add(SimulatedLedger ledger, Call call) {
    assertEquals(Optional.empty(), calls.add(ledger.id.number(), call));
    if (!isFlushDue) {
      isFlushDue = true;
      later(0, () -> isFlushDue = false);
    }
  }

  void giveUp(SimulatedLedger ledger, long number) {
    calls.giveUp(ledger.id.number(), number);
  }

  void learnLeader(SimulatedLedger ledger, PeerId leader, long term) {
    int number = ledger.id.number();
    if (leaders.get(number).update(leader, term)) {
      calls.leaderChanged(number, world.now());
      worker.leaderChanged(number, world.now());
    }
  }

  Optional<PeerId> leaderOf(SimulatedLedger ledger) {
    return leaders.get(ledger.id.number()).get();
  }

  void receive(SimulatedLedger ledger, List<Answer> answers) {
    for (Answer answer : answers) {
      if (answer instanceof Answer.Delivered it) {
        world.ledgers.forEach(sender -> sender.delivered(ledger, it));
      } else {
        if (answer instanceof Answer.Refused it && it.reason().isForNow()) {
          world.callers.refusedForNow(it);
        }
        calls.answered(ledger.id.number(), answer, world.now());
        if (answer instanceof Answer.Taken && answer.call() % 3 == 0) {
          calls.waitUntil(ledger.id.number(), answer.call(), world.now() + answer.call() % 1_000);
        }
      }
    }
    flush();
  }

  void receive(SimulatedLedger ledger, PeerId leader, long term, Orders orders) {
    if (!leaders.get(ledger.id.number()).isOutdated(term)) {
      learnLeader(ledger, leader, term);
      worker.receive(ledger.id.number(), orders, this::withdraw, world.now()).forEach(this::stop);
      worker
          .takeStored()
          .forEach(it -> Optional.ofNullable(runs.get(it.run())).ifPresent(Handler::stored));
      flush();
    }
  }

  /** Starts the runs that have a slot, and sends the calls and reports. */
  private void flush() {
    queue.addAll(worker.takeAwards());
    for (Optional<AwardedTask> next = nextWithSlot(); next.isPresent(); next = nextWithSlot()) {
      queue.remove(next.get());
      start(next.get());
    }
    for (SimulatedLedger ledger : world.ledgers) {
      leaderOf(ledger).ifPresent(leader -> flush(ledger, leader));
    }
  }

  /** After each second restart, one kind has slots of its own. */
  private Map<String, Integer> ownSlots() {
    boolean hasOwn = world.scenario.level2At() == 0 && incarnation % 2 == 0;
    return hasOwn ? Map.of(Plan.OTHER, 2) : Map.of();
  }

  private Optional<AwardedTask> nextWithSlot() {
    inOwnSlots.retainAll(runs.keySet());
    boolean hasShared = runs.size() - inOwnSlots.size() < world.scenario.slots();
    boolean hasOwn = inOwnSlots.size() < ownSlots().getOrDefault(Plan.OTHER, 0);
    return hasShared || hasOwn
        ? queue.stream().filter(it -> usesOwnSlots(it) ? hasOwn : hasShared).findFirst()
        : Optional.empty();
  }

  private boolean usesOwnSlots(AwardedTask award) {
    return ownSlots().containsKey(award.content().readKind());
  }

  private void flush(SimulatedLedger ledger, PeerId leader) {
    calls.updateLevel(world.isAtLevel3() ? Build.LEVEL_3 : world.isAtLevel2() ? Build.LEVEL_2 : 1);
    List<Call> next = calls.take(ledger.id.number(), world.now());
    if (!next.isEmpty()) {
      world.wire.sendCalls(id, leader, ledger, next);
    }
    worker
        .report(ledger.id.number(), world.now())
        .ifPresent(it -> world.wire.send(id, leader, ledger, world.staleReports.addTo(it, ledger)));
  }

  // ---- runs

  private boolean withdraw(AwardId run) {
    return queue.removeIf(it -> it.id().equals(run.id()) && it.token() == run.token());
  }

  private void stop(AwardId run) {
    if (withdraw(run)) {
      worker.ended(new Result(run.id(), run.token(), 0, Outcome.STEP, Bytes.EMPTY), 0, world.now());
    } else if (runs.containsKey(run)) {
      runs.get(run).stop();
    }
  }

  private void start(AwardedTask award) {
    AwardId run = new AwardId(award.id(), award.token());
    Handler handler = new Handler(world, this, award, new RunHost(run));
    assertEquals(
        new WorkerId(id, incarnation), world.ledgerOf(run.id()).checks.awardOf(award).worker);
    worker.started(run, world.moment().wall(), world.now());
    runs.put(run, handler);
    if (usesOwnSlots(award)) {
      inOwnSlots.add(run);
    }
    handler.start();
  }

  private final class RunHost implements Handler.Host {
    private final AwardId run;
    private final long startedAt = world.now();

    RunHost(AwardId run) {
      this.run = run;
    }

    @Override
    public void store(List<StepCommand> commands) {
      worker.stepped(run, commands, world.now());
    }

    @Override
    public void left() {
      worker.left(run);
    }

    @Override
    public void progress(String note) {
      worker.progress(run, note);
    }

    @Override
    public void ended(Result result) {
      runs.remove(run);
      worker.ended(result, (world.now() - startedAt) * 1_000_000, world.now());
    }
  }
}
