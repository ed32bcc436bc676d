package dev.mesh.peer;

import dev.mesh.groups.calls.LeaderService;
import dev.mesh.groups.link.ServiceMessages;
import dev.mesh.lock.service.LockService;
import dev.mesh.memory.service.MemoryService;
import dev.mesh.peer.protocols.PeerContext;
import dev.mesh.peer.settings.MeshSettings;
import dev.mesh.peer.shards.EntityType;
import dev.mesh.peer.shards.LedgerFinder;
import dev.mesh.peer.shards.Shards;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.LedgerStall;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.gossip.Load;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.gossip.Version;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.placement.Heat;
import dev.mesh.protocols.reputation.Reputation;
import dev.mesh.protocols.reputation.ReputationEvent;
import dev.mesh.protocols.reputation.ReputationRecorder;
import dev.mesh.protocols.tasks.bids.WorkerLiveness;
import dev.mesh.protocols.tasks.dispatch.EndedRuns;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.RunningHandler;
import dev.mesh.task.Tasks;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.actor.TaskActors;
import dev.mesh.task.builtin.AgreeKind;
import dev.mesh.task.builtin.Builtins;
import dev.mesh.task.builtin.NotifyKind;
import dev.mesh.task.calls.MeshTasks;
import dev.mesh.task.ledger.InternalTasks;
import dev.mesh.task.ledger.Notification;
import dev.mesh.task.ledger.VerifiedTask;
import dev.mesh.task.ledger.WinnerKind;
import dev.mesh.task.service.AttemptCounts;
import dev.mesh.task.service.Deadlock;
import dev.mesh.task.service.ExecutionLog;
import dev.mesh.task.service.Executions;
import dev.mesh.task.service.Handlers;
import dev.mesh.task.service.Resources;
import dev.mesh.task.service.SlotUse;
import dev.mesh.task.service.Slots;
import dev.mesh.task.service.TaskSettings;
import io.opentelemetry.api.OpenTelemetry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/** Connects the {@link TaskActors} of a peer to the groups and to the peer's state. */
final class TaskService {
  private static final String UNKNOWN_ZONE = "";

  /**
   * How often this peer drops old tasks and updates its standing bid (its permanent offer to run
   * tasks). The bid depends on the free processor time and heap.
   */
  private static final Duration UPDATE_INTERVAL = Duration.ofSeconds(10);

  private final ActorSystem<?> system;
  private final MeshSettings settings;
  private final MemoryService memory;
  private final LockService sessions;
  private final EvidenceLog evidence;
  private final Shards shards;
  private final ScheduleService schedules;
  private final PeerContext peer;
  private final ReputationRecorder recorder;
  private final ServiceMessages messages = new ServiceMessages();
  private final Handlers handlers;
  private final Resources resources = new Resources();
  private final Executions executions;
  private final TaskActors actors;

  /** Empty until {@link #startActors}. */
  private volatile Optional<LedgerClient> ledgers = Optional.empty();

  /** Empty until {@link #startActors}. */
  private volatile Optional<LedgerFinder> finder = Optional.empty();

  private volatile boolean stopping;

  /** Empty until {@link #start}. */
  private volatile Optional<MeshTasks> started = Optional.empty();

  /**
   * @param present returns which workers are live, have failed or have stopped; thread-safe
   * @param recorder records the results of tasks by peer; thread-safe
   */
  TaskService(
      ActorSystem<?> system,
      PeerGuardian.Environment services,
      PeerContext peer,
      Supplier<WorkerLiveness> present,
      ReputationRecorder recorder) {
    this.system = system;
    this.settings = services.settings();
    this.memory = services.memory();
    this.sessions = services.sessions();
    this.evidence = services.evidence();
    this.shards = services.shards();
    this.schedules = new ScheduleService(system, settings, memory, shards, peer.state());
    this.peer = peer;
    this.recorder = recorder;
    this.handlers = new Handlers(this::updateOffer, PeerInterceptors.get(system).all());
    TaskSettings tasks = settings.tasks();
    this.executions =
        new Executions(
            handlers,
            new Slots(
                tasks.slots(),
                tasks.spareThreads(),
                tasks.threads(),
                new Deadlock(
                    peer.id(),
                    id -> peer.state().registry().contains(id),
                    id -> ledgers.orElseThrow().find(id))),
            tasks.maxPayload(),
            tasks.executionLog().map(ExecutionLog::new),
            AttemptCounts.get(system),
            tasks.stepCommands(() -> ledgers.orElseThrow().level()),
            () -> started.orElseThrow(),
            system
                .settings()
                .setup()
                .get(TracingSetup.class)
                .map(it -> it.telemetry)
                .orElse(OpenTelemetry::noop));
    system.getWhenTerminated().thenAccept(done -> executions.close());
    this.actors =
        new TaskActors(
            new TaskActors.Environment(
                peer.id(),
                messages::send,
                peer.state()::directory,
                peer.state()::group,
                present,
                peer.state()::refusal,
                id -> peer.state().reputations().getOrDefault(id, Reputation.NEUTRAL),
                this::record,
                this::ring,
                ledger -> finder.orElseThrow().locate(ledger)),
            tasks);
    messages.setReceiver(actors::receive);
  }

  /**
   * Returns the channel for messages between the ledger and workers. The channel uses the streams
   * between replicas.
   */
  ServiceMessages messages() {
    return messages;
  }

  /**
   * Returns the service that runs alongside a replica of the ledger while that replica is the
   * leader.
   */
  LeaderService leaderService(GroupId group, TaskMachine machine) {
    return actors.addReplica(group, machine);
  }

  /**
   * Tells the actors about a new leader that this peer's replica knows, if the group is a ledger.
   */
  void onLeaderChanged(GroupStatus status) {
    int ledger = peer.state().directory().ledgers().indexOf(status.group());
    if (ledger >= 0) {
      status.leader().ifPresent(leader -> actors.updateLeader(ledger, leader, status.term()));
    }
  }

  void onReplicaGone(GroupId group) {
    actors.removeReplica(group);
  }

  /**
   * Starts the actors, unless they have started. Call this method once the directory and mesh time
   * are known.
   *
   * @param onStarted called on another thread when {@link #start} may be called
   */
  void startActors(ActorContext<?> guardian, Runnable onStarted) {
    if (ledgers.isEmpty()) {
      WorkerId worker = new WorkerId(peer.id(), peer.incarnation());
      ledgers = Optional.of(actors.createClient(OpenCalls.get(system), SealGate.get(system)));
      LedgerFinder.Ledgers known =
          new LedgerFinder.Ledgers(
              peer.state().directory().ledgers(), peer.state()::group, actors::leaderOf);
      finder =
          Optional.of(
              new LedgerFinder(
                  guardian,
                  shards,
                  known,
                  it -> actors.updateLeader(it.ledger(), it.leader(), it.term())));
      actors.start(guardian, ledgers.get(), worker, executions, sessions, onStarted);
    }
  }

  /** Starts to accept and run tasks. */
  Tasks start() {
    Builtins.register(handlers, settings.tasks(), memory::namespace, actors::giveBackIfStopping);
    MeshTasks tasks =
        new MeshTasks(
            ledgers.orElseThrow(), this::askNearestReplica, sessions, handlers, settings.tasks());
    shards.keepAlive(EntityType.HASH).onHostedChange(actors::updateShards);
    schedules.start(tasks);
    tasks.handle(BuiltInKinds.WINNER, WinnerKind.handler(tasks::get, tasks::history));
    tasks.handleBuiltIn(VerifiedTask.KIND, new AgreeKind(tasks, evidence::record));
    if (!settings.tasks().notifications().hosts().isEmpty()) {
      tasks.handleBuiltIn(
          Notification.KIND,
          InternalTasks.handler(
              Notification.class, new NotifyKind(tasks, settings.tasks().notifications())));
    }
    started = Optional.of(tasks);
    updateOffer();
    system
        .scheduler()
        .scheduleWithFixedDelay(
            UPDATE_INTERVAL, UPDATE_INTERVAL, this::update, system.executionContext());
    return tasks;
  }

  private void update() {
    updateOffer();
    actors.tidy();
  }

  /**
   * Updates the hash ring and the standing bid. The ring depends on the registered peers, and the
   * bid depends on whether this peer is drained.
   */
  void onDirectoryChanged() {
    updateOffer();
    actors.updateRing();
  }

  /** Updates this peer's standing bid. */
  private void updateOffer() {
    boolean takesTasks =
        started.isPresent() && !stopping && peer.state().directory().takesTasks(peer.id());
    boolean tellsLoad = ledgers.filter(it -> Behaviour.LOAD_IN_BIDS.isAt(it.level())).isPresent();
    actors.offer(
        isWitness() ? Set.of() : handlers.kinds(),
        settings.capabilities(),
        takesTasks,
        resources.free(),
        tellsLoad ? resources.cpuPercent() : Heat.UNKNOWN_PERCENT);
  }

  private boolean isWitness() {
    return Directory.isWitness(peer.settings().zone());
  }

  List<LedgerStall> stalls() {
    return actors.stalls();
  }

  RunningHandler handlerOf(String task) {
    return executions.handlerOf(task);
  }

  /** Refuses new tasks, and completes {@code done} when the running ones have ended. */
  void finish(CompletableFuture<Void> done) {
    stopping = true;
    if (started.isPresent()) {
      actors.finish(done);
    } else {
      done.complete(null);
    }
  }

  /** Gives open tasks back to the ledger, and refuses new ones. */
  void giveBack() {
    stopping = true;
    actors.giveBack();
  }

  private CompletionStage<Bytes> askNearestReplica(int ledger, Bytes query) {
    GroupId group = peer.state().directory().ledgers().get(ledger);
    return ReplicatedLogExtension.get(system).log().query(group, 0, query);
  }

  private void record(PeerId worker, EndedRuns runs) {
    if (runs.successes() > 0) {
      recorder.record(worker, ReputationEvent.TASK_DONE, runs.successes());
    }
    if (runs.failures() > 0) {
      recorder.record(worker, ReputationEvent.TASK_FAILED, runs.failures());
    }
  }

  /** Returns the hash ring of the registered peers, with their zones as far as they are known. */
  private HashPlacement ring() {
    Map<PeerId, String> zones = new HashMap<>();
    peer.state().registry().forEach(id -> zones.put(id, UNKNOWN_ZONE));
    peer.state().facts().forEach(facts -> zones.replace(facts.peer(), facts.zone()));
    return new HashPlacement(Ring.of(zones));
  }

  /** Returns the facts that this peer publishes about itself. Gossip sets the version. */
  PeerFacts facts() {
    TaskActors.WorkerLoad worker = actors.load();
    SlotUse slots = AttemptCounts.get(system).slots();
    return new PeerFacts(
        peer.id(),
        new Version(peer.incarnation(), 0),
        peer.address(),
        peer.settings().zone(),
        settings.capabilities(),
        new Load(
            worker.running(),
            worker.waiting(),
            isWitness()
                ? 0
                : Math.max(settings.tasks().slots(), slots.configured())
                    - slots.withheld()
                    + slots.lent(),
            resources.cpu(),
            worker.moved()),
        peer.state().neighbours(),
        peer.state().opinions());
  }
}
