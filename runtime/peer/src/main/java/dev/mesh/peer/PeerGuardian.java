package dev.mesh.peer;

import dev.mesh.clock.MeshClock;
import dev.mesh.events.MeshEvents;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.lock.service.LockService;
import dev.mesh.memory.service.MemoryService;
import dev.mesh.peer.protocols.ClusterMembership;
import dev.mesh.peer.protocols.DiscoveryActor;
import dev.mesh.peer.protocols.GossipHub;
import dev.mesh.peer.protocols.PeerContext;
import dev.mesh.peer.protocols.PeerMetadata;
import dev.mesh.peer.settings.MeshSettings;
import dev.mesh.peer.shards.Shards;
import dev.mesh.peer.state.PeerState;
import dev.mesh.peer.state.PeerUpdates;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.serialization.MeshIdentity;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.FoundedMesh;
import dev.mesh.protocols.partition.Verdict;
import dev.mesh.protocols.reputation.ReputationEvent;
import dev.mesh.task.RunningHandler;
import dev.mesh.task.Tasks;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorInitializationException;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.SelfUp;
import org.apache.pekko.cluster.typed.Subscribe;

/**
 * The top of a peer's actor tree. It brings the peer up in three steps:
 *
 * <ol>
 *   <li>{@link #discover}: discovery finds or founds the mesh.
 *   <li>{@link #onFounded}: the groups recover, and the partition judge starts.
 *   <li>{@link #serveIfReady}: the peer starts to take and run tasks once it is a cluster member,
 *       reaches a majority, and knows the committed directory and mesh time.
 * </ol>
 *
 * <p>The children come from {@link ProtocolActors}, {@link GroupService}, {@link TaskService} and
 * {@link ServiceActors}. An actor that can rebuild its state is restarted. If an actor that the
 * guardian watches fails, the whole peer fails, and a new process recovers from disk.
 */
public final class PeerGuardian extends AbstractBehavior<PeerGuardian.Command> {
  /** The messages of the guardian. */
  public sealed interface Command {}

  /**
   * Takes this peer out of the mesh for good.
   *
   * @param outcome completes empty when other peers have taken over the replicas and this peer is
   *     no longer registered. If this peer cannot leave, completes with the reason
   */
  record Leave(CompletableFuture<Optional<String>> outcome) implements Command {}

  /**
   * Begins a stop: this peer takes no new tasks.
   *
   * @param done completes when the running tasks have ended, and their results are stored
   */
  record FinishTasks(CompletableFuture<Void> done) implements Command {}

  /**
   * Prepares a stop: other peers take over the tasks and leaderships of this peer. This peer stays
   * registered.
   *
   * @param done completes when this peer leads no group
   */
  record Retire(CompletableFuture<Void> done) implements Command {}

  private record Discovered(DiscoveryActor.Report report) implements Command {}

  private record Judged(Verdict verdict) implements Command {}

  private record IsUp() implements Command {}

  private record ClockSettled() implements Command {}

  private record TasksStarted() implements Command {}

  private record PeerFailed(PeerId peer, long incarnation) implements Command {}

  private record DirectoryChanged() implements Command {}

  private record LedgerAnswers() implements Command {}

  private record ChildWanted() implements Command {}

  /** The dependencies of the guardian. */
  record Environment(
      MeshSettings settings,
      Store store,
      MemoryService memory,
      LockService sessions,
      EvidenceLog evidence,
      Shards shards,
      PeerUpdates updates,
      MeshEvents events,
      GossipHub gossip,
      PeerLifecycle lifecycle,
      ServiceActors serviceActors) {}

  private final Environment environment;
  private final MeshSettings settings;
  private final PeerLifecycle lifecycle;
  private final PeerContext peer;
  private final PeerState state;
  private final PeerMetadata metadata;
  private final ClusterMembership members;
  private final ActorProxies proxies;
  private final ProtocolActors protocols;
  private final ConditionPublisher condition;
  private Optional<GroupService> groups = Optional.empty();
  private volatile Optional<TaskService> tasks = Optional.empty(); // other actors read it, too
  private Optional<Leave> leaving = Optional.empty();
  private Verdict verdict = Verdict.NOT_JUDGED;
  private boolean up;
  private boolean tasksStarted;
  private boolean serving;

  static Behavior<Command> create(Environment environment) {
    return Behaviors.setup(context -> {
      try {
        return new PeerGuardian(context, environment);
      } catch (RuntimeException e) {
        environment.lifecycle().fail(e);
        throw e;
      }
    });
  }

  private PeerGuardian(ActorContext<Command> context, Environment environment) {
    super(context);
    Cluster cluster = Cluster.get(context.getSystem());
    this.environment = environment;
    this.settings = environment.settings();
    this.lifecycle = environment.lifecycle();
    this.state = environment.updates().state();
    this.metadata = PeerMetadata.in(environment.store());
    this.peer =
        new PeerContext(
            settings.protocols(),
            environment.updates(),
            environment.events(),
            new PeerRefs(context.getSystem()),
            ClusterMembership.hostPort(cluster.selfMember().address()));
    this.protocols = new ProtocolActors(context, peer);
    environment.evidence().reportTo(protocols.recorder());
    this.condition = new ConditionPublisher(peer);
    this.members = new ClusterMembership(context.getSystem(), peer, state::reachable);
    // Other peers answer a greeting with messages, so all receivers must exist before discovery.
    this.proxies = ActorProxies.open(context);
    ActorRef<Command> self = context.getSelf();
    protocols.startHealth(
        environment.store(),
        environment.shards(),
        () -> tasks.map(TaskService::stalls).orElse(List.of()),
        (id, incarnation) -> self.tell(new PeerFailed(id, incarnation)));
    protocols.startOperations(
        environment.store(), id -> tasks.map(it -> it.handlerOf(id)).orElse(RunningHandler.NONE));
    environment.shards().start(context, peer);
    environment.serviceActors().onWanted(() -> self.tell(new ChildWanted()));
    // The serializer must know this mesh before the first message arrives.
    metadata.mesh().ifPresent(known -> MeshIdentity.get(context.getSystem()).set(known.id()));
    cluster
        .subscriptions()
        .tell(
            Subscribe.create(context.messageAdapter(SelfUp.class, up -> new IsUp()), SelfUp.class));
    protocols.startJoinActor(report -> self.tell(new Discovered(report)));
    if (protocols.joinsByDiscovery()) {
      discover();
    } else {
      condition.onDiscoveryStatus("waiting until the application has joined a cluster");
    }
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Discovered.class, this::onDiscovered)
        .onMessage(Judged.class, this::onJudged)
        .onMessage(Leave.class, this::onLeave)
        .onMessage(FinishTasks.class, this::onFinishTasks)
        .onMessage(Retire.class, this::onRetire)
        .onMessage(IsUp.class, this::onUp)
        .onMessage(ClockSettled.class, settled -> serveIfReady())
        .onMessage(TasksStarted.class, this::onTasksStarted)
        .onMessage(PeerFailed.class, this::onPeerFailed)
        .onMessage(DirectoryChanged.class, this::onDirectoryChanged)
        .onMessage(LedgerAnswers.class, this::onLedgerAnswers)
        .onMessage(ChildWanted.class, this::onChildWanted)
        .onSignal(Terminated.class, this::onTerminated)
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onTerminated(Terminated terminated) {
    Throwable cause =
        terminated instanceof ChildFailed failed
            ? failed.getCause()
            : new IllegalStateException(terminated.getRef().path().name() + " has stopped");
    lifecycle.fail(cause instanceof ActorInitializationException ? cause.getCause() : cause);
    return this;
  }

  private Behavior<Command> onPostStop(PostStop signal) {
    OpenCalls.get(getContext().getSystem()).end();
    return this;
  }

  private void discover() {
    ActorRef<DiscoveryActor.Report> reports =
        getContext().messageAdapter(DiscoveryActor.Report.class, Discovered::new);
    protocols.startDiscovery(metadata, settings.seeds(), reports);
  }

  private Behavior<Command> onUp(IsUp event) {
    up = true;
    if (!protocols.joinsByDiscovery()) {
      discover();
    }
    return serveIfReady();
  }

  private Behavior<Command> onDiscovered(Discovered discovered) {
    DiscoveryActor.Report report = discovered.report();
    if (report instanceof DiscoveryActor.Report.Founded it) {
      return onFounded(it.mesh());
    } else if (report instanceof DiscoveryActor.Report.Waiting it) {
      condition.onDiscoveryStatus(it.status());
    } else if (report instanceof DiscoveryActor.Report.SystemObsolete it) {
      lifecycle.markSystemObsolete(it.why());
    } else if (report instanceof DiscoveryActor.Report.CannotJoin it) {
      lifecycle.refuse(it.why());
    } else if (report instanceof DiscoveryActor.Report.Forgotten it) {
      lifecycle.fail(new IllegalStateException(it.why()));
    }
    return this;
  }

  private Behavior<Command> onFounded(FoundedMesh mesh) {
    ActorRef<Command> self = getContext().getSelf();
    MeshIdentity.get(getContext().getSystem()).set(mesh.id());
    try {
      startServices(mesh);
    } catch (RuntimeException e) {
      lifecycle.fail(e);
      throw e;
    }
    MeshClock.get(getContext().getSystem()).whenSettled(() -> self.tell(new ClockSettled()));
    protocols.startPartitionJudge(judged -> self.tell(new Judged(judged)));
    return serveIfReady();
  }

  private void startServices(FoundedMesh mesh) {
    ActorRef<Command> self = getContext().getSelf();
    TaskService taskService =
        new TaskService(
            getContext().getSystem(),
            environment,
            peer,
            members::workerLiveness,
            protocols.recorder());
    GroupService groupService =
        new GroupService(
            getContext().getSystem(),
            new GroupService.Environment(
                settings,
                peer,
                lifecycle,
                taskService,
                proxies,
                environment.store(),
                mesh,
                members),
            () -> self.tell(new DirectoryChanged()));
    groupService.start(getContext());
    tasks = Optional.of(taskService);
    groups = Optional.of(groupService);
  }

  private Behavior<Command> onLeave(Leave leave) {
    if (groups.isPresent() && serving && verdict.writable()) {
      groups.get().leave(getContext(), leave.outcome());
      leaving = Optional.of(leave);
    } else {
      refuse(leave);
    }
    return this;
  }

  private static void refuse(Leave leave) {
    leave
        .outcome()
        .complete(Optional.of("this peer is still starting, or reaches no majority of its mesh"));
  }

  private Behavior<Command> onFinishTasks(FinishTasks finish) {
    tasks.ifPresentOrElse(it -> it.finish(finish.done()), () -> finish.done().complete(null));
    return this;
  }

  /**
   * Announces the stop to all peers at once, so that none gives this peer another task or
   * leadership.
   */
  private Behavior<Command> onRetire(Retire retire) {
    protocols.announceStop(members.view().members());
    tasks.ifPresent(TaskService::giveBack);
    environment.shards().retire();
    groups.ifPresentOrElse(
        service -> service.retire(retire.done()), () -> retire.done().complete(null));
    return this;
  }

  private Behavior<Command> onJudged(Judged judged) {
    verdict = judged.verdict();
    if (!verdict.writable()) {
      leaving.ifPresent(PeerGuardian::refuse); // for example when all peers stop at once
    }
    condition.onVerdict(verdict);
    return serveIfReady();
  }

  private Behavior<Command> onDirectoryChanged(DirectoryChanged changed) {
    tasks.ifPresent(TaskService::onDirectoryChanged);
    return serveIfReady();
  }

  private Behavior<Command> onTasksStarted(TasksStarted started) {
    tasksStarted = true;
    return serveIfReady();
  }

  private Behavior<Command> serveIfReady() {
    boolean knowsTime = MeshClock.get(getContext().getSystem()).isSettled();
    if (state.directory().isFounded() && knowsTime) {
      ActorRef<Command> self = getContext().getSelf();
      tasks.ifPresent(it -> it.startActors(getContext(), () -> self.tell(new TasksStarted())));
    }
    if (up && verdict.writable() && tasksStarted && !serving) {
      serving = true;
      serve();
      condition.onServing();
    }
    return this;
  }

  private void serve() {
    TaskService service = tasks.orElseThrow();
    Tasks started = service.start();
    lifecycle.ready().complete(started);
    protocols.startGossip(proxies, environment.gossip(), service::facts);
    ActorRef<Command> self = getContext().getSelf();
    getContext()
        .spawn(LedgerProbe.create(started, () -> self.tell(new LedgerAnswers())), "ledger-probe");
  }

  private Behavior<Command> onPeerFailed(PeerFailed failed) {
    protocols.recorder().record(failed.peer(), ReputationEvent.CONFIRMED_FAILED, 1);
    return this;
  }

  private Behavior<Command> onLedgerAnswers(LedgerAnswers answers) {
    condition.onLedgerAnswers();
    return this;
  }

  private Behavior<Command> onChildWanted(ChildWanted wanted) {
    environment.serviceActors().startWanted(getContext());
    return this;
  }
}
