package dev.mesh;

import static dev.mesh.MeshFacade.FACADE;

import dev.mesh.callbacks.Callbacks;
import dev.mesh.clock.MeshClock;
import dev.mesh.decision.Decisions;
import dev.mesh.events.MeshEvents;
import dev.mesh.events.Offence;
import dev.mesh.events.PeerMode;
import dev.mesh.failures.Failures;
import dev.mesh.gossip.MeshGossip;
import dev.mesh.lock.Election;
import dev.mesh.lock.LockFactory;
import dev.mesh.lock.Locks;
import dev.mesh.lock.MeshLock;
import dev.mesh.lock.Session;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MemoryUsage;
import dev.mesh.memory.TypedMemory;
import dev.mesh.pbft.PbftSettings;
import dev.mesh.peer.EarlyCalls;
import dev.mesh.peer.Peer;
import dev.mesh.peer.PeerInterceptors;
import dev.mesh.peer.PeerLifecycle;
import dev.mesh.peer.PeerStart;
import dev.mesh.peer.settings.OldGossipLimits;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.Extensions;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.gossip.aggregation.Aggregate;
import dev.mesh.statemachine.Consensus;
import dev.mesh.statemachine.Replicated;
import dev.mesh.statemachine.ReplicatedMachine;
import dev.mesh.task.Interceptor;
import dev.mesh.task.Tasks;
import dev.mesh.task.schedule.Schedules;
import dev.mesh.task.schedule.service.ScheduleClient;
import dev.mesh.task.service.PeerDoor;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * The mesh as an application uses it.
 *
 * <pre>{@code
 * Kind<String, String> greet = Kind.workflow("greet", String.class, String.class);
 * try (Mesh peer = Mesh.start(Path.of("data"))) {
 *   peer.workflows().handle(greet, (name, steps) -> "hello " + name);
 *   System.out.println(peer.workflows().start(greet.task("Ada")).result());
 * }
 * }</pre>
 *
 * <p>{@link #start} gives a peer an actor system of its own. In a Pekko application, {@link #get}
 * makes its actor system a peer. The file {@code reference.conf} has the settings. Thread-safe.
 * Only these calls block: the start, {@link #close}, {@link #backUp}, {@link #backUpFinal}, and
 * those of {@link #workflows}.
 *
 * <p>The stages of this API complete, and its listeners run, on callback threads, where the
 * application may block and wait for other calls. The stages complete in any order.
 *
 * <p>With {@link #get}, the application owns the actor system and its membership in Pekko's
 * cluster, unless {@code mesh.manage-cluster} is on. The peer stops in Pekko's coordinated
 * shutdown, which {@code system.terminate()} and a TERM signal start: it takes no new tasks, lets
 * running ones finish for {@code mesh.node.grace-period}, and answers calls until then.
 */
public final class Mesh implements Extension, LockFactory, AutoCloseable {
  private static final ExtensionId<Mesh> ID = Extensions.typed(Mesh::new);

  private final ActorSystem<?> system;
  private final Peer peer;
  private final PeerLifecycle lifecycle;
  private final OpenCalls calls;
  private final Interceptors interceptors;
  private final Tasks tasks;

  /** The calls for {@link #workflows}, which lets its starts pass the interceptors by itself. */
  private final Tasks plainTasks;

  private final MeshGossip gossip;
  private final OperatorCalls operator;
  private final CompletionStage<Void> serving;
  private volatile boolean ownsSystem;

  private Mesh(ActorSystem<?> system) {
    this.system = system;
    this.peer = PeerStart.run(system);
    this.lifecycle = peer.lifecycle();
    this.calls = OpenCalls.get(system);
    EarlyCalls early = new EarlyCalls(system, EarlyCalls.TIMEOUT, this::waitReason);
    this.interceptors = PeerInterceptors.get(system).all();
    this.plainTasks = FACADE.wrap(early.tasks());
    this.tasks = FACADE.wrap(PeerInterceptors.get(system).around(early.tasks()));
    this.gossip = FACADE.wrap(OldGossipLimits.around(peer.gossip(), system.settings().config()));
    this.operator = new OperatorCalls(system, peer);
    this.serving = lifecycle.ready().thenAcceptAsync(early::forwardTo, system.executionContext());
  }

  /**
   * Returns the mesh of this actor system. The first call makes the system a peer. If {@code
   * mesh.http.port} is set and {@code mesh-server} is on the class path, the peer also serves HTTP.
   *
   * @throws com.typesafe.config.ConfigException if a setting is out of bounds
   * @throws dev.mesh.persistence.store.StoreException if the data folder cannot be used
   * @throws java.io.UncheckedIOException if the HTTP port cannot be opened
   */
  public static Mesh get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Starts a mesh of one peer with its data in a folder, and returns when it is ready. */
  public static Mesh start(Path folder) {
    return builder(folder).start();
  }

  /** Returns a builder for a peer with seeds, ports or keys, and with its data in a folder. */
  public static MeshBuilder builder(Path folder) {
    return new MeshBuilder(folder);
  }

  Mesh owningSystem() {
    ownsSystem = true;
    return this;
  }

  /**
   * Stops a peer from {@link #start} or {@link #builder}, after its running handlers. Does nothing
   * to a peer from {@link #get}, which stops with its actor system. Do not call it from a handler.
   */
  @Override
  public void close() {
    if (ownsSystem) {
      MeshBuilder.stop(system);
    }
  }

  /**
   * Returns the calls that handle and start typed tasks. Like {@link #tasks}, they wait for the
   * start.
   */
  public Workflows workflows() {
    return new PeerDoor(
            plainTasks, interceptors, this::close, () -> system.whenTerminated().isCompleted())
        .workflows();
  }

  /**
   * Adds an interceptor inside the earlier ones, for the handlers at this peer and for the starts
   * through {@link #tasks} and {@link #workflows}. Call this before a handler is registered.
   */
  public void intercept(Interceptor interceptor) {
    interceptors.add(interceptor);
  }

  private String waitReason() {
    Throwable failure = lifecycle.failed().getNow(null);
    return failure == null
        ? peer.state().condition().detail()
        : "it has failed: " + Failures.describe(failure);
  }

  public ActorSystem<?> system() {
    return system;
  }

  public PeerId self() {
    return peer.state().self();
  }

  /**
   * Returns the clock by which the mesh judges start times and deadlines: the time that a majority
   * of the peers agrees on. {@code task.deadline(mesh.clock().instant().plusSeconds(600))} is right
   * even if this machine's clock is wrong. Until this peer is {@link #ready}, the clock may show
   * this machine's own time.
   */
  public InstantSource clock() {
    return MeshClock.get(system);
  }

  /** Returns what this peer can do now. {@link #events} reports each change. */
  public PeerMode mode() {
    return peer.state().condition().mode();
  }

  /**
   * Returns a view of this peer: its condition, its groups, and what it knows of other peers.
   *
   * @deprecated The view shows internal types. Use {@link #mode} and {@link #events}.
   */
  @Deprecated
  public PeerState state() {
    return peer.state();
  }

  /** Completes when this peer is a member of its mesh, has recovered, and answers calls. */
  public CompletionStage<Mesh> ready() {
    return Callbacks.SHARED.relay(whenReady());
  }

  private CompletionStage<Mesh> whenReady() {
    return calls.follow(
        serving
            .thenCompose(done -> ReplicatedLogExtension.get(system).available())
            .thenApply(available -> this),
        (why, uncertain) -> new IllegalStateException(why + " before it was ready"));
  }

  /**
   * Returns the API for submitting tasks, querying their state, and registering handlers. It can be
   * used before this peer is {@link #ready}: a call then waits for up to 30 seconds, and fails with
   * {@code UNAVAILABLE} if the peer is still not ready.
   */
  public Tasks tasks() {
    return tasks;
  }

  /**
   * Returns the schedules, which run tasks at set times. Calls fail until this peer is {@link
   * #ready}.
   */
  public Schedules schedules() {
    return new Schedules(ScheduleClient.get(system), Callbacks.SHARED);
  }

  /**
   * Returns a namespace of the memory that all peers share. A namespace exists as soon as something
   * is in it. Until this peer is a member of its mesh, calls fail with {@code UNAVAILABLE}.
   *
   * @throws dev.mesh.memory.MemoryException if the name is empty or too long
   */
  public Memory memory(String namespace) {
    return FACADE.wrap(peer.memory().namespace(namespace));
  }

  /**
   * Returns a lock that is acquired under this peer's own {@link #session}. The lock is not
   * re-entrant: each request competes with all other requests, including those from this peer. For
   * a re-entrant lock, use a {@link Session}.
   */
  @Override
  public MeshLock lock(String name) {
    return FACADE.wrap(peer.locks().ownLocks().lock(name));
  }

  @Override
  public MeshLock sharedLock(String name) {
    return FACADE.wrap(peer.locks().ownLocks().sharedLock(name));
  }

  @Override
  public MeshLock semaphore(String name, int permits) {
    return FACADE.wrap(peer.locks().ownLocks().semaphore(name, permits));
  }

  @Override
  public Election election(String name) {
    return FACADE.wrap(peer.locks().ownLocks().election(name));
  }

  /**
   * Returns this peer's own session, whose time-out is {@code mesh.locks.session-timeout}. After
   * the session has ended, the next call opens a new one. Closing the session has no effect,
   * because all code at this peer shares it.
   */
  public CompletionStage<Session> session() {
    return FACADE.call(() -> peer.locks().ownSession().thenApply(session -> session));
  }

  /**
   * Opens another session. This peer renews the session until the session is closed.
   *
   * @param owner the name under which {@code mesh locks} and elections show the session
   * @param timeout how long the session outlives this peer: 2 seconds to 10 minutes
   */
  public CompletionStage<Session> openSession(String owner, Duration timeout) {
    return FACADE.call(() -> peer.locks().openKept(owner, timeout).thenApply(session -> session));
  }

  /** Returns the API for proposing decisions, voting on them, and acting on their outcomes. */
  public Decisions decisions() {
    return FACADE.wrap(peer.decisions());
  }

  /** Returns the API through which programs outside the mesh use sessions and locks. */
  public Locks locks() {
    return FACADE.wrap(peer.locks());
  }

  /** Returns a namespace of the shared memory whose values are objects, written as JSON. */
  public <T> TypedMemory<T> memory(String namespace, Class<T> type) {
    return new TypedMemory<>(memory(namespace), type);
  }

  /**
   * Returns how full the shared memory is, for each group that answers. The stage completes within
   * seconds and does not fail.
   */
  public CompletionStage<List<MemoryUsage>> memoryUsage() {
    return FACADE.call(() -> peer.memory().usage());
  }

  /**
   * Returns the API for spreading small values to all peers by gossip. Until this peer is a member
   * of its mesh, it receives nothing and refuses to publish.
   */
  public MeshGossip gossip() {
    return gossip;
  }

  /**
   * Returns the mean, sum, count, minimum and maximum of a value over all peers, as gossip last
   * computed them; empty before the first result. The mesh itself provides {@code load}: the number
   * of tasks that run or wait at a peer, divided by the number that can run there at once.
   * Applications add values with {@link MeshGossip#contribute}.
   */
  public Optional<Aggregate> aggregate(String name) {
    return peer.gossip().aggregate(name);
  }

  /**
   * Joins a group that replicates the application's own state machine. The first call in the mesh
   * creates the group. The mesh chooses the peers that hold replicas, so every peer must call this
   * method at every start. The stage completes when the group answers, which requires that a
   * majority of the chosen peers have called this method. The stage fails after {@code
   * mesh.replication.group-timeout}.
   *
   * @param name the group's name, the same at all peers: 1 to 100 letters, digits, {@code . _ - /}
   * @param machine creates an empty machine for this peer's replica
   * @throws IllegalArgumentException if this peer already has a machine with that name
   */
  public CompletionStage<Replicated> replicate(
      String name, Supplier<? extends ReplicatedMachine> machine) {
    return FACADE.call(() ->
        calls.follow(
            peer.replicatedGroups().join(name, machine, whenReady()),
            (why, uncertain) ->
                new IllegalStateException(why + " before '" + name + "' answered")));
  }

  /**
   * Joins a group with a protocol of your choice. With {@link Consensus#PBFT}, the stage completes
   * without waiting for other peers, and calls are answered once 2f + 1 replicas have joined.
   *
   * @throws IllegalStateException for pBFT, if this peer has no trust list
   */
  public CompletionStage<Replicated> replicate(
      String name, Supplier<? extends ReplicatedMachine> machine, Consensus protocol) {
    return switch (protocol) {
      case RAFT -> replicate(name, machine);
      case PBFT ->
          FACADE.call(() ->
              peer.pbft()
                  .orElseThrow(() -> new IllegalStateException(PbftSettings.MISSING))
                  .replicate(name, machine.get()));
    };
  }

  /**
   * Returns the offences (protocol violations) that this peer has seen itself or learned of by
   * gossip, newest first.
   */
  public List<Offence.Sighting> evidence() {
    return peer.evidence().all();
  }

  /**
   * Returns the log of the latest events that this peer has noticed, such as peer failures and
   * leader changes. Listeners can subscribe to future events.
   */
  public MeshEvents events() {
    return peer.events();
  }

  /**
   * Backs up the whole mesh like {@code mesh backup}, and returns the new subfolder of {@code
   * folder}. The backup has the pBFT groups only if this peer is one of their replicas. Blocks.
   *
   * @throws dev.mesh.persistence.ReplicatedLogException if a group does not answer
   * @throws IllegalStateException if this peer is not ready, or has not joined all its pBFT groups
   */
  public Path backUp(Path folder) throws IOException, InterruptedException {
    return peer.backUp(folder);
  }

  /**
   * Makes a backup that lacks no acknowledged write, like {@code mesh backup --final}. The mesh
   * starts no more tasks, waits for its runs, and then refuses all writes until {@link #unseal}.
   * After a failure, repeat the call or unseal the mesh. Blocks, and fails like {@link #backUp}.
   *
   * @param wait the longest wait for the runs, up to 24 hours
   * @throws OperatorException below feature level 3, or if a peer does not answer
   */
  public FinalBackup backUpFinal(Path folder, Duration wait)
      throws IOException, InterruptedException {
    return operator.backUpFinal(folder, wait);
  }

  /**
   * Lets the mesh start tasks and take writes again after {@link #backUpFinal}. The stage fails
   * with {@link OperatorException}.
   */
  public CompletionStage<Void> unseal() {
    return FACADE.call(() -> operator.unseal());
  }

  /**
   * Asks all peers what is wrong, like {@code mesh status}. The stage completes within seconds,
   * also without a majority. It fails with {@link OperatorException} until this peer belongs to a
   * mesh.
   */
  public CompletionStage<MeshStatus> status() {
    return FACADE.call(() -> operator.status());
  }

  /**
   * Keeps new tasks away from a peer until {@link #undrain}, also across its restarts. The peer's
   * running tasks go on. The stage fails with {@link OperatorException}.
   */
  public CompletionStage<Void> drain(PeerId peer) {
    return FACADE.call(() -> operator.drain(peer, true));
  }

  /** Lets a drained peer take tasks again. The stage fails with {@link OperatorException}. */
  public CompletionStage<Void> undrain(PeerId peer) {
    return FACADE.call(() -> operator.drain(peer, false));
  }

  /**
   * Takes any peer out of the mesh permanently, like {@code mesh leave}. Use it for a dead peer,
   * which counts towards the majority until then. No data is lost. The stage completes when other
   * peers have the replicas. It fails with {@link OperatorException}, after ten minutes at the
   * latest.
   */
  public CompletionStage<Void> leave(PeerId peer) {
    return FACADE.call(() -> operator.leave(peer));
  }

  /**
   * Continues the mesh after a majority of its peers is lost for good, like {@code mesh forget}.
   * Name all lost peers at once. The last writes may be lost, so fencing tokens and versions leap
   * to the time in microseconds. Each remaining peer {@link #mustBeReplaced}. The stage fails with
   * {@link OperatorException} if a named peer answers, or if a majority runs: use {@link
   * #leave(PeerId)} then.
   */
  public CompletionStage<DataLoss> forget(Set<PeerId> peers) {
    return FACADE.call(() -> operator.forget(Set.copyOf(peers)));
  }

  /**
   * Takes this peer out of the mesh permanently: other peers copy its replicas, then this peer is
   * removed from the registry. The stage completes with an empty value when the peer has left, or
   * with the reason why the peer cannot leave. Stop the peer afterwards. If it starts again on the
   * same folder, it joins as a new member.
   */
  public CompletionStage<Optional<String>> leave() {
    return FACADE.call(peer::leave);
  }

  /**
   * Completes when this peer has left the mesh, after {@link #leave()} or after an operator's
   * command at any peer. Stop the peer then.
   */
  public CompletionStage<Void> left() {
    return notice(lifecycle.left());
  }

  /**
   * Completes, with the reason, when this actor system can never be a member of the mesh again.
   * Terminate the actor system, and start a new one on the same data folder.
   *
   * <p>With {@code mesh.manage-cluster = on}, this happens when a removed peer reaches a majority
   * again; until then the peer serves stale reads. With {@code off}, it happens when the cluster
   * removes the system. By default, Pekko terminates a removed system by itself ({@code
   * run-coordinated-shutdown-when-down}).
   */
  public CompletionStage<String> mustBeReplaced() {
    return notice(lifecycle.systemObsolete());
  }

  /**
   * Completes, with the cause, when this peer has failed and its process must be restarted, for
   * example after a storage failure.
   */
  public CompletionStage<Throwable> failed() {
    return notice(lifecycle.failed());
  }

  private <T> CompletionStage<T> notice(CompletionStage<T> change) {
    return Callbacks.SHARED.relay(
        calls.follow(change, (why, uncertain) -> new IllegalStateException(why)));
  }
}
