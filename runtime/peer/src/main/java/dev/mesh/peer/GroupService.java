package dev.mesh.peer;

import dev.mesh.backup.Backups;
import dev.mesh.backup.Sealing;
import dev.mesh.clock.MeshClock;
import dev.mesh.events.MeshEvent;
import dev.mesh.groups.PeerAdmission;
import dev.mesh.groups.ReplicaManager;
import dev.mesh.groups.admin.ClusterMember;
import dev.mesh.groups.admin.DirectoryActor;
import dev.mesh.groups.admin.GroupOperations;
import dev.mesh.groups.admin.RemoteGroupAdmin;
import dev.mesh.groups.admin.ReplicaBalancer;
import dev.mesh.groups.calls.CommitSignals;
import dev.mesh.groups.calls.GroupAdmin;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.lock.service.LockService;
import dev.mesh.peer.operations.Decommission;
import dev.mesh.peer.operations.HealthCheck;
import dev.mesh.peer.operations.MajorityRecovery;
import dev.mesh.peer.operations.OperatorServices;
import dev.mesh.peer.operations.StopNotes;
import dev.mesh.peer.protocols.ClusterMembership;
import dev.mesh.peer.protocols.PeerContext;
import dev.mesh.peer.protocols.PeerMetadata;
import dev.mesh.peer.settings.MeshSettings;
import dev.mesh.peer.state.PeerState;
import dev.mesh.peer.state.PeerUpdate.DirectoryChanged;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.directory.DirectoryAnswer;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.BuildReporter;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.InitialDirectory;
import dev.mesh.protocols.directory.LedgerChoice;
import dev.mesh.protocols.discovery.ClusterView;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.discovery.FoundedMesh;
import dev.mesh.protocols.raft.log.Membership;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * Starts and wires what a peer needs for its groups: the actor that keeps the directory, the
 * manager of the replicas, the balancer, and the services for operators. {@link #updateDirectory}
 * is where a new directory arrives.
 */
final class GroupService {
  /**
   * The dependencies of the service.
   *
   * @param mesh the mesh that this peer belongs to
   */
  record Environment(
      MeshSettings settings,
      PeerContext peer,
      PeerLifecycle lifecycle,
      TaskService tasks,
      ActorProxies proxies,
      Store store,
      FoundedMesh mesh,
      ClusterMembership members) {}

  private final MeshSettings settings;
  private final PeerContext peer;
  private final PeerState state;
  private final PeerLifecycle lifecycle;
  private final TaskService tasks;
  private final ActorProxies proxies;
  private final Store store;
  private final PeerMetadata metadata;
  private final FoundedMesh mesh;
  private final ClusterMembership members;
  private final ActorSystem<?> system;
  private final FeatureGate gate;
  private final BuildReporter reporter;
  private final Runnable onDirectoryChanged;
  private final ReplicaHost replicaHost;
  private final CompletableFuture<ActorRef<ReplicaManager.Command>> manager;

  private boolean isRestored; // whether the folder had a directory before the founding
  private GroupAdmin admin; // null until started
  private PeerAdmission admission; // null until started

  /**
   * @param onDirectoryChanged called on any thread when the peer knows a newer directory
   */
  GroupService(ActorSystem<?> system, Environment environment, Runnable onDirectoryChanged) {
    this.system = system;
    this.settings = environment.settings();
    this.peer = environment.peer();
    this.state = peer.state();
    this.lifecycle = environment.lifecycle();
    this.tasks = environment.tasks();
    this.proxies = environment.proxies();
    this.store = environment.store();
    this.metadata = PeerMetadata.in(store);
    this.mesh = environment.mesh();
    this.members = environment.members();
    this.gate = FeatureGate.get(system);
    this.reporter = new BuildReporter(peer.id(), gate.build());
    this.onDirectoryChanged = onDirectoryChanged;
    this.replicaHost =
        new ReplicaHost(
            peer,
            lifecycle,
            tasks,
            CommitSignals.get(system),
            (group, why) -> StopNotes.get(system).update(group, why, store.folder()));
    this.manager = OpenCalls.get(system).open((why, uncertain) -> new IllegalStateException(why));
  }

  /**
   * Starts the actors as children of {@code guardian}. The guardian watches the directory actor and
   * the replica manager.
   *
   * @throws IllegalStateException if the configured number of groups differs from the number in the
   *     mesh, or if this build does not support the mesh's feature level
   */
  void start(ActorContext<?> guardian) {
    Optional<Directory> stored = metadata.directory();
    Directory latest = stored.orElseGet(this::initialDirectory);
    isRestored = stored.isPresent() && !latest.isFounded();
    stored.ifPresent(this::checkLedgers);
    checkNumberOfGroups(latest);
    checkLevel(latest);
    Directory known = latest.afterLossOf(mesh.forgotten());
    publish(known);
    admission = new PeerAdmission(peer.id(), mesh, metadata.stamp(), known);
    ActorRef<DirectoryActor.Command> directoryActor =
        guardian.spawn(
            DirectoryActor.create(directoryEnvironment(latest)),
            "directory-keeper",
            ReplicaManager.dispatcher());
    guardian.watch(directoryActor);
    proxies.directory().forwardTo(directoryActor);
    admin =
        RemoteGroupAdmin.of(
            system, settings.replication().group().calls(), state::directory, peer.refs());
    startManager(guardian, known, directoryActor);
    lifecycle.offer(operatorServices());
    guardian.spawn(
        ProtocolActors.restarting(FolderStampActor.create(stampEnvironment())),
        "stamps",
        ReplicaManager.dispatcher());
    guardian.spawn(
        ProtocolActors.restarting(
            BuildReportActor.create(
                new BuildReportActor.Environment(
                    reporter, peer.updates(), metadata, this::propose))),
        "build-reports",
        ReplicaManager.dispatcher());
    guardian.spawn(
        ProtocolActors.restarting(
            ReplicaBalancer.create(balancerEnvironment(), settings.replication().balancer())),
        ReplicaBalancer.NAME);
  }

  private void startManager(
      ActorContext<?> guardian, Directory known, ActorRef<DirectoryActor.Command> directoryActor) {
    ActorRef<ReplicaManager.Command> started =
        guardian.spawn(
            ReplicaManager.create(
                new ReplicaManager.Environment(
                    peer.id(),
                    store,
                    known,
                    settings.replication().group(),
                    new PeerMachines(
                        system,
                        store,
                        tasks,
                        directory -> directoryActor.tell(new DirectoryActor.Applied(directory))),
                    admission,
                    peer.refs(),
                    admin,
                    proxies.replicas(),
                    tasks.messages(),
                    proxies.links(),
                    replicaHost)),
            ReplicaManager.NAME,
            ReplicaManager.dispatcher());
    guardian.watch(started);
    manager.complete(started);
  }

  private OperatorServices operatorServices() {
    GroupOperations operations = new GroupOperations(system, peer.refs(), admin, state::directory);
    return new OperatorServices(
        operations,
        new HealthCheck(
            peer.id(),
            OpenCalls.get(system),
            peer.refs(),
            state::directory,
            operations,
            GroupOperations.ANSWER_TIMEOUT),
        new MajorityRecovery(peer, metadata, mesh, members, system, lifecycle::markSystemObsolete),
        new Backups(
            OpenCalls.get(system),
            ReplicatedLogExtension.get(system)::log,
            peer.refs(),
            state,
            operations),
        new Sealing(OpenCalls.get(system), ReplicatedLogExtension.get(system), peer.refs(), admin));
  }

  private FolderStampActor.Environment stampEnvironment() {
    return new FolderStampActor.Environment(
        peer.id(),
        metadata::stamp,
        this::saveStamp,
        state::directory,
        this::propose,
        this::losePlace);
  }

  private void saveStamp(long stamp) {
    metadata.saveStamp(stamp);
    admission.updateStamp(stamp);
  }

  private void losePlace(String why) {
    metadata.losePlace(why);
    lifecycle.markSystemObsolete(why);
  }

  private ReplicaBalancer.Environment balancerEnvironment() {
    return new ReplicaBalancer.Environment(
        peer.id(),
        this::canBalance,
        this::directoryToBalance,
        this::clusterMembers,
        peer.updates()::doubtful,
        this::heldMembers,
        admin,
        this::propose,
        MeshClock::monotonicMillis);
  }

  /**
   * Returns the directory; before the founding, the one that this peer would found the mesh with.
   */
  private Directory directoryToBalance() {
    Directory known = state.directory();
    int level = gate.build().maxLevel();
    int origin = isRestored ? known.levels().origin() : level;
    LedgerChoice own = settings.replication().ledgers();
    LedgerChoice ledgers = isRestored ? own.orReplicas(known.ledgerReplicas()) : own;
    return known.isFounded() ? known : ledgers.applyTo(known.startingAt(level, origin));
  }

  /**
   * Returns whether the balancer may act. A lone peer becomes the leader of group 0 before its
   * replicated log is registered, so the balancer waits for the log.
   */
  private boolean canBalance() {
    return leadsGroup0()
        && ReplicatedLogExtension.get(system).isAvailable()
        && !replicaHost.isRetiring();
  }

  private Map<GroupId, Membership> heldMembers() {
    Map<GroupId, Membership> held = new HashMap<>();
    state.groups().forEach((group, status) -> held.put(group, status.members()));
    return held;
  }

  /** Returns the cluster's members whose address and zone are known. */
  private Map<PeerId, ClusterMember> clusterMembers() {
    Map<PeerId, String> zones = new HashMap<>();
    state.facts().forEach(facts -> zones.put(facts.peer(), facts.zone()));
    ClusterView view = members.view();
    Map<PeerId, ClusterMember> known = new HashMap<>();
    for (PeerId member : view.members()) {
      Optional<String> address = peer.refs().address(member);
      if (address.isPresent() && zones.containsKey(member)) {
        boolean reachable = view.reachable().contains(member) && !peer.isStopping(member);
        known.put(
            member,
            new ClusterMember(
                peer.refs().incarnation(member).orElseThrow(),
                address.get(),
                zones.get(member),
                reachable));
      }
    }
    return known;
  }

  private CompletionStage<DirectoryAnswer> propose(DirectoryCommand command) {
    return new DirectoryClient(ReplicatedLogExtension.get(system)).propose(command);
  }

  /** Starts to take this peer out of the mesh; see {@link Decommission} for {@code outcome}. */
  void leave(ActorContext<?> guardian, CompletableFuture<Optional<String>> outcome) {
    guardian.spawnAnonymous(
        Decommission.create(
            new Decommission.Environment(
                peer.id(),
                state::directory,
                () -> members.view().reachable(),
                () -> !state.groupsLed().isEmpty(),
                this::propose,
                outcome)));
  }

  /**
   * Hands this peer's leaderships over to other peers. Completes {@code done} when this peer leads
   * no group, or at once if it reaches no other peer.
   */
  void retire(CompletableFuture<Void> done) {
    tellManager(new ReplicaManager.Retire());
    replicaHost.retire(done);
    if (members.view().reachable().equals(Set.of(peer.id()))) {
      done.complete(null);
    }
  }

  private DirectoryActor.Environment directoryEnvironment(Directory known) {
    SplittableRandom random = new SplittableRandom();
    return new DirectoryActor.Environment(
        peer.id(),
        known,
        this::knownPeers,
        id -> peer.refs().at(id, PeerActor.DIRECTORY),
        this::leadsGroup0,
        bound -> random.nextInt(bound),
        DirectoryActor.COMPARE_INTERVAL,
        this::updateDirectory);
  }

  /**
   * Returns the directory with which all founders start. It has the lowest feature level, because a
   * peer that joins an older mesh starts with it, too.
   */
  private Directory initialDirectory() {
    return InitialDirectory.directory(
            mesh.founders().members(), settings.replication().group().groups())
        .startingAt(gate.build().minLevel());
  }

  /** Returns the peers to compare directories with: registered ones and other contacts. */
  private Collection<PeerId> knownPeers() {
    Set<PeerId> known = new TreeSet<>(state.registry());
    peer.refs().contacts().stream().map(Contact::peer).forEach(known::add);
    return known;
  }

  private boolean leadsGroup0() {
    return state.groupsLed().containsKey(GroupId.META);
  }

  /**
   * Handles a newer directory. Called by the directory actor, whose thread may block on disk I/O.
   */
  private void updateDirectory(Directory latest) {
    checkNumberOfGroups(latest);
    checkLedgers(latest);
    checkLevel(latest);
    metadata.save(latest);
    Directory remaining = latest.afterLossOf(mesh.forgotten());
    if (!remaining.peers().equals(latest.peers())) {
      // If this proposal is lost, it is sent again when the next directory arrives.
      propose(new DirectoryCommand.Forget(mesh.forgotten()));
    } else if (latest.groupNamed(LockService.GROUP).isEmpty()
        && metadata.lossMillis().isPresent()) {
      // The lost peers may have granted the first locks, and only a survivor raises the tokens.
      propose(new DirectoryCommand.CreateGroup(LockService.GROUP));
    }
    publish(remaining);
    admission.updateDirectory(remaining);
    onDirectoryChanged.run();
    tellManager(new ReplicaManager.DirectoryChanged(remaining));
  }

  private void publish(Directory latest) {
    Directory before = state.directory();
    gate.updateLevel(latest.levels().current());
    if (Behaviour.BLOB_FILES.isAt(gate.level())) {
      store.enableBlobFiles();
    }
    SealGate.get(system).update(latest.seal()); // before a backup can see this directory
    peer.updates().publish(new DirectoryChanged(latest));
    if (before.isFounded()) {
      difference(latest, before).forEach(id -> peer.record(new MeshEvent.PeerRegistered(id)));
      difference(before, latest).forEach(id -> peer.record(new MeshEvent.PeerLeft(id)));
    }
    PeerEntry self = before.peers().get(peer.id());
    boolean wasLeaving = self != null && self.state() == Directory.PeerStatus.LEAVING;
    if (wasLeaving && !latest.peers().containsKey(peer.id())) {
      lifecycle.left().complete(null);
    }
  }

  /** Returns the peers that are registered in {@code one} and not in {@code other}. */
  private static Set<PeerId> difference(Directory one, Directory other) {
    Set<PeerId> peers = new HashSet<>(one.peers().keySet());
    peers.removeAll(other.peers().keySet());
    return peers;
  }

  /**
   * Sends a command to the manager once the manager has started; a directory may arrive earlier.
   */
  private void tellManager(ReplicaManager.Command command) {
    CompletionStage<ActorRef<ReplicaManager.Command>> started = manager;
    started.thenAccept(replicas -> replicas.tell(command));
  }

  private void checkNumberOfGroups(Directory directory) {
    int here = settings.replication().group().groups();
    int inTheMesh = directory.slicedGroups();
    if (here != inTheMesh) {
      throw new IllegalStateException(
          "mesh.replication.groups = %d at this peer, but the mesh was founded with %d; set it to %d"
              .formatted(here, inTheMesh, inTheMesh));
    }
  }

  private void checkLedgers(Directory directory) {
    Optional<String> objection = settings.replication().ledgers().objection(directory);
    if (objection.isPresent()) {
      throw new IllegalStateException(objection.get());
    }
  }

  private void checkLevel(Directory directory) {
    Optional<String> objection = reporter.objection(directory, metadata.promisedLevel());
    if (objection.isPresent()) {
      throw new IllegalStateException(objection.get());
    }
  }
}
