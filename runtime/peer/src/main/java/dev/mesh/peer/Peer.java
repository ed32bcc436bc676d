package dev.mesh.peer;

import dev.mesh.clock.MeshClock;
import dev.mesh.decision.service.DecisionService;
import dev.mesh.events.MeshEvents;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.lock.service.LockService;
import dev.mesh.memory.service.ExpiryKeeper;
import dev.mesh.memory.service.MemoryService;
import dev.mesh.pbft.PbftService;
import dev.mesh.pbft.PbftSettings;
import dev.mesh.peer.operations.OperatorServices;
import dev.mesh.peer.operations.RevocationWatch;
import dev.mesh.peer.protocols.GossipHub;
import dev.mesh.peer.protocols.PeerMetadata;
import dev.mesh.peer.settings.MeshSettings;
import dev.mesh.peer.settings.StopSettings;
import dev.mesh.peer.shards.Shards;
import dev.mesh.peer.state.PeerState;
import dev.mesh.peer.state.PeerUpdates;
import dev.mesh.persistence.Extensions;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.machine.SessionedLog;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreExtension;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.statemachine.inmemory.ReplicatedGroups;
import dev.mesh.statemachine.inmemory.ServiceGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.actor.typed.Props;

/**
 * The peer that runs in an actor system: a Pekko extension that starts the peer and gives access to
 * its parts. Applications use {@code dev.mesh.Mesh}; the node uses this class, too. Thread-safe.
 */
public final class Peer implements Extension {
  private static final ExtensionId<Peer> ID = Extensions.typed(Peer::new);

  private final OpenCalls calls;
  private final MeshSettings settings;
  private final MeshEvents events;
  private final PeerState state;
  private final PeerLifecycle lifecycle = new PeerLifecycle();
  private final GossipHub gossip = new GossipHub();
  private final ServiceActors actors = new ServiceActors();
  private final Shards shards = new Shards();
  private final ActorRef<PeerGuardian.Command> guardian;
  private final MemoryService memory;
  private final ReplicatedGroups replicatedGroups;
  private final LockService locks;
  private final DecisionService decisions;
  private final EvidenceLog evidence;
  private final Optional<PbftService> pbft;
  private final GracefulStop stop;

  private Peer(ActorSystem<?> system) {
    this.calls = OpenCalls.get(system);
    this.settings = MeshSettings.of(system.settings().config());
    StopSettings stopSettings = StopSettings.of(system.settings().config());
    settings.checkFrameSize(system.settings().config());
    Store store = StoreExtension.get(system).store();
    PeerId self = selfIn(store, settings);
    long incarnation = PeerMetadata.in(store).nextIncarnation();
    PeerUpdates updates = new PeerUpdates(self, incarnation, store::diskFullReason);
    this.state = updates.state();
    this.events = eventsOf(system);
    this.evidence = new EvidenceLog(store, state, gossip, calls, MeshClock.get(system));
    this.pbft =
        PbftSettings.of(system.settings().config())
            .map(it -> new PbftService(system, actors, it, store, incarnation, evidence::record));
    pbft.ifPresent(it -> evidence.checkProofsWith(it.keys()));
    pbft.ifPresent(it -> it.listen(new PbftEventRecorder(self, events)));
    ReplicatedLogExtension logs = ReplicatedLogExtension.get(system);
    this.replicatedGroups =
        new ReplicatedGroups(
            system, settings.replication().groupTimeout(), state::group, state::directory);
    this.locks =
        new LockService(system, actors, serviceGroup(system, LockService.GROUP), self.value());
    this.memory =
        new MemoryService(
            system, settings.memory(), new SessionedLog(logs::log), locks, state::directory);
    this.decisions =
        new DecisionService(
            system,
            actors,
            new DecisionService.Environment(
                state,
                lifecycle.ready(),
                serviceGroup(system, DecisionService.GROUP),
                gossip,
                settings.protocols().gossipInterval(),
                store,
                pbft,
                new SwarmAwards(memory, locks)));
    this.guardian =
        system.systemActorOf(
            PeerGuardian.create(
                new PeerGuardian.Environment(
                    settings, store, memory, locks, evidence, shards, updates, events, gossip,
                    lifecycle, actors)),
            PeerRefs.guardian(incarnation),
            Props.empty());
    this.stop = new GracefulStop(system, stopSettings, this, guardian);
    stop.register();
    actors.spawn(
        ExpiryKeeper.create(
            settings.memory(),
            new ExpiryKeeper.Environment(
                logs::log, locks, state::groupsLed, MeshClock.get(system))),
        "expiry",
        Props.empty());
    RevocationWatch.start(system, memory, store.folder(), lifecycle.ready());
  }

  private ServiceGroup serviceGroup(ActorSystem<?> system, String name) {
    return new ServiceGroup(name, system, replicatedGroups, state::directory);
  }

  /** Returns the event log that the process shares with this actor system, or else a new one. */
  private static MeshEvents eventsOf(ActorSystem<?> system) {
    return system
        .settings()
        .setup()
        .get(EventsSetup.class)
        .map(EventsSetup::events)
        .orElseGet(() -> new MeshEvents(InstantSource.system()));
  }

  /**
   * Returns the peer of an actor system. The first call starts the peer and opens its store.
   *
   * @throws com.typesafe.config.ConfigException if a setting is out of bounds
   * @throws dev.mesh.persistence.store.StoreException if the data folder cannot be used
   */
  public static Peer get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /**
   * Returns the id of the peer that owns a store. A new store gets a new id, and so does the store
   * of a peer that has lost its place in the mesh. Waits for the disk.
   */
  public static PeerId selfIn(Store store, MeshSettings settings) {
    return PeerMetadata.in(store).self(settings.peerName());
  }

  /** Returns a read-only view of this peer. */
  public PeerState state() {
    return state;
  }

  public PeerLifecycle lifecycle() {
    return lifecycle;
  }

  public GracefulStop stop() {
    return stop;
  }

  public MeshSettings settings() {
    return settings;
  }

  public MeshEvents events() {
    return events;
  }

  public GossipHub gossip() {
    return gossip;
  }

  public Shards shards() {
    return shards;
  }

  public MemoryService memory() {
    return memory;
  }

  public LockService locks() {
    return locks;
  }

  public DecisionService decisions() {
    return decisions;
  }

  /** Returns this peer's pBFT service; empty if no trust list is configured. */
  public Optional<PbftService> pbft() {
    return pbft;
  }

  public EvidenceLog evidence() {
    return evidence;
  }

  public ReplicatedGroups replicatedGroups() {
    return replicatedGroups;
  }

  /** Backs up the mesh into a new subfolder, and returns the subfolder. Blocks. */
  public Path backUp(Path folder) throws IOException, InterruptedException {
    OperatorServices services =
        lifecycle
            .operatorServices()
            .orElseThrow(() ->
                new IllegalStateException(
                    "this peer belongs to no mesh yet; wait for Mesh.ready()"));
    Optional<PbftService> replica = pbft.filter(PbftService::isReplica);
    Bytes snapshots =
        replica.isPresent() ? Stages.await(replica.get().backUp(Set.of())).toBytes() : Bytes.EMPTY;
    return services.backups().saveTo(folder, snapshots.toArray());
  }

  /**
   * Takes this peer out of the mesh for good. The stage completes empty when that is done, or with
   * the reason why it is impossible.
   */
  public CompletionStage<Optional<String>> leave() {
    CompletableFuture<Optional<String>> outcome =
        calls.open((why, uncertain) ->
            new IllegalStateException(
                why + "; it is unknown whether it has left the mesh: ask another peer"));
    guardian.tell(new PeerGuardian.Leave(outcome));
    return outcome;
  }
}
