package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/**
 * The programs outside the mesh. Each claim has a session of its own, which ends when the program
 * has no more work under it, or has died.
 */
final class Programs {
  /** A session with its claim and its runs. */
  private static final class Session {
    final SimulatedPeer peer;
    final SimulatedLedger ledger;
    boolean isClaiming = true;
    int runs;

    Session(SimulatedPeer peer, SimulatedLedger ledger) {
      this.peer = peer;
      this.ledger = ledger;
    }
  }

  private final World world;
  private final Map<String, Session> sessions = new TreeMap<>();
  private int opened;

  /** The programs claim nothing until this time, so that permits stay unused. */
  private long absentUntil;

  Programs(World world) {
    this.world = world;
  }

  Set<String> sessions() {
    return Set.copyOf(sessions.keySet());
  }

  Set<String> endedAmong(Set<String> inUse) {
    return inUse.stream().filter(it -> !sessions.containsKey(it)).collect(Collectors.toSet());
  }

  void crashed(SimulatedPeer peer) {
    sessions.values().removeIf(it -> it.peer == peer);
  }

  /**
   * Keeps a claim at each ledger with tasks for programs. Some wait for a task that is yet to come.
   */
  void tick() {
    sessions.values().removeIf(it -> !it.isClaiming && it.runs == 0);
    if (world.hasFaults() && world.chance(Feature.PROGRAMS, 4)) {
      absentUntil = world.now() + 7_000;
    }
    for (ModelTask task : world.model.open) {
      if (task.kind.equals(Plan.OUTSIDE)
          && (!task.isHeld || opened % 2 == 0)
          && world.now() >= absentUntil) {
        SimulatedLedger ledger = world.ledgerOf(task.id);
        if (sessions.values().stream().noneMatch(it -> it.isClaiming && it.ledger == ledger)) {
          claim(ledger, task.id);
          if (ledger
              .openTasks()
              .anyMatch(it -> it.kind.equals(Plan.OUTSIDE) && it.limits().size() > 1)) {
            world.ledgers.stream().filter(it -> it != ledger).forEach(this::watch);
          }
        }
      }
    }
  }

  /** Asks a ledger for no task, as a claim does at all ledgers that have none for it. */
  private void watch(SimulatedLedger ledger) {
    WorkerCall.Wanted wanted =
        new WorkerCall.Wanted(Set.of(Plan.OUTSIDE), Set.of(), Optional.empty(), 0);
    LongFunction<WorkerId> worker =
        number -> new WorkerId(new PeerId("program0"), number, Optional.of("watch"));
    world.callers.call(
        ledger,
        number -> new WorkerCall.Claim(number, worker.apply(number), wanted, 0, false, false),
        answer -> {});
  }

  private void claim(SimulatedLedger ledger, String waitingTask) {
    SeededRandom draws = world.draws;
    String name = "session-" + opened++;
    Session session = new Session(draws.pick(world.livePeers()), ledger);
    sessions.put(name, session);
    PeerId program = new PeerId("program" + draws.below(2));
    LongFunction<WorkerId> worker = number -> new WorkerId(program, number, Optional.of(name));
    WorkerCall.Wanted wanted =
        new WorkerCall.Wanted(
            draws.chance(80) ? Set.of(Plan.OUTSIDE) : Set.of(Plan.OUTSIDE, Plan.OTHER),
            SimulatedPeer.capabilitiesOf(program),
            Optional.of(waitingTask).filter(any -> draws.chance(10)),
            draws.chance(10) ? 0 : 1 + draws.below(4));
    wanted.task().ifPresent(world.model.claimedIds::add);
    world.callers.call(
        session.peer,
        ledger,
        number ->
            withLoad(
                new WorkerCall.Claim(
                    number, worker.apply(number), wanted, draws.below(2_000), true, false)),
        answer -> claimed(session, worker.apply(answer.call()), ((Answer.Claimed) answer).tasks()));
  }

  private Call withLoad(WorkerCall.Claim claim) {
    return world.hasTroubledWorkers()
        ? new WorkerCall.Bid(
            claim, new WorkerCall.Load(world.draws.below(5), world.draws.below(101), ""))
        : claim;
  }

  private void claimed(Session session, WorkerId worker, List<AwardedTask> tasks) {
    session.isClaiming = false;
    if (world.hasFaults() && world.draws.chance(15)) {
      List<String> ids = tasks.stream().map(AwardedTask::id).toList();
      world.callers.call(
          session.peer,
          session.ledger,
          number -> new WorkerCall.Withdraw(number, worker, ids),
          answer -> {});
    } else if (!world.hasFaults() || world.draws.chance(90)) { // or else the program has died
      for (AwardedTask task : tasks) {
        assertEquals(worker, session.ledger.checks.awardOf(task).worker);
        session.runs++;
        Handler handler = new Run(session, task).handler;
        handler.start();
        if (session.ledger.isAtLevel2() && world.hasFaults() && world.draws.chance(10)) {
          session.peer.later(world.draws.below(50), handler::stop); // the program is deployed
        }
      }
    }
  }

  /** A run that reports by calls. */
  private final class Run implements Handler.Host {
    private final Session session;
    private final AwardedTask task;
    private final Handler handler;

    Run(Session session, AwardedTask task) {
      this.session = session;
      this.task = task;
      this.handler = new Handler(world, session.peer, task, this);
    }

    @Override
    public void store(List<StepCommand> commands) {
      Result steps = new Result(task.id(), task.token(), 0, Outcome.STEP, Bytes.EMPTY, commands);
      call(
          number -> new WorkerCall.Finish(number, steps),
          answer -> {
            if (answer instanceof Answer.Taken) {
              handler.stored();
            } else {
              handler.stop();
            }
          });
    }

    @Override
    public void progress(String note) {
      call(
          number ->
              world.ledgerOf(task.id()).isAtLevel3() && number % 2 == 0
                  ? new Call.Glance(number, task.id(), task.token(), Optional.of(note))
                  : new WorkerCall.Progress(number, task.id(), task.token(), Optional.of(note)),
          answer -> {
            if (!(answer instanceof Answer.Found it && it.task().record().accepts(task.token()))) {
              handler.stop();
            }
          });
    }

    @Override
    public void left() {
      call(number -> new WorkerCall.GiveBack(number, task.id(), task.token()), answer -> {});
    }

    @Override
    public void ended(Result result) {
      boolean isBrief = world.isAtLevel3() && task.token() % 2 == 0;
      call(
          number ->
              isBrief
                  ? new WorkerCall.FinishBriefly(new WorkerCall.Finish(number, result))
                  : new WorkerCall.Finish(number, result),
          answer -> session.runs--);
    }

    private void call(LongFunction<Call> call, Consumer<Answer> then) {
      world.callers.call(session.peer, session.ledger, call, then);
    }
  }
}
