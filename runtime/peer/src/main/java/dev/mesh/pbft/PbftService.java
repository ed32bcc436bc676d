package dev.mesh.pbft;

import com.typesafe.config.ConfigException;
import dev.mesh.events.Offence;
import dev.mesh.groups.link.EventLoop;
import dev.mesh.groups.link.Parent;
import dev.mesh.pbft.link.PbftTransport;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogException.Reason;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.Names;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.epoch.Chain;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.epoch.Succession;
import dev.mesh.protocols.pbft.message.PublicKeys;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.statemachine.Replicated;
import dev.mesh.statemachine.ReplicatedMachine;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This participant's keys, connections and pBFT groups. The connections and groups stop when the
 * actor system terminates. Thread-safe.
 */
public final class PbftService {
  private static final Logger LOG = LoggerFactory.getLogger(PbftService.class);

  /**
   * The first request number is the start time in milliseconds, shifted left by this many bits. So
   * a restart reuses no number, as long as the peer makes fewer than 2^20 requests per millisecond.
   */
  private static final int NUMBER_BITS = 20;

  final ActorSystem<?> system;
  final PbftSettings settings;
  final LocalHost host;
  final Anchor anchor;
  final PbftTransport transport;
  final long firstRequestNumber;
  final Consumer<Offence> onOffence;
  final Consumer<TrustActor.Command> trustActor;
  final List<PbftListener> listeners = new CopyOnWriteArrayList<>();
  private final Parent parent;
  private final TrustChanges trust = new TrustChanges(this);

  /** The backup from which this participant's replicas of epoch 0 start. */
  private final Optional<PbftBackup> restored;

  /** The ids that had records when this peer started. */
  private final Set<Bytes> storedIds;

  private final Map<String, PbftGroup> groups = new ConcurrentSkipListMap<>();
  private volatile TrustView view;
  private volatile TrustStatus.Role role;

  /**
   * Checks this participant's key and connects to the replicas. Blocks on disk I/O.
   *
   * @param incarnation the time of this start in milliseconds; greater than that of all earlier
   *     starts
   * @throws ConfigException if the trust list does not fit this participant
   */
  public PbftService(
      ActorSystem<?> system,
      Parent parent,
      PbftSettings settings,
      Store store,
      long incarnation,
      Consumer<Offence> onOffence) {
    this.system = system;
    this.parent = parent;
    this.settings = settings;
    this.host = new LocalHost(settings.name(), store);
    this.firstRequestNumber = incarnation << NUMBER_BITS;
    this.onOffence = onOffence;
    TrustStart start;
    try {
      start = new TrustStart(settings, host, firstRequestNumber);
      Succession core = start.succession;
      this.view =
          new TrustView(
              host.self(),
              settings.list().toRoster(),
              start.base,
              host.ownKeys.all(),
              core.chain(),
              core.status());
      this.transport =
          new PbftTransport(view.contacts(), settings.meshName(), settings.localHost());
    } catch (IllegalArgumentException e) {
      throw new ConfigException.Generic("mesh.pbft.trust-list: " + e.getMessage(), e);
    }
    system.classicSystem().registerOnTermination(transport::close);
    this.role = view.role();
    this.anchor = start.anchor;
    this.storedIds = start.storedIds;
    this.restored = settings.restored().filter(any -> start.isFirstReplica(start.anchor));
    if (storedIds.isEmpty() && role != TrustStatus.Role.JOINING) {
      settings.restored().ifPresent(this::reportRestore);
    }
    reportUnapprovedList();
    // No group's name has a plus sign.
    this.trustActor = spawn(TrustActor.create(this, start.succession), "+trust");
  }

  <T> Consumer<T> spawn(Behavior<T> behavior, String name) {
    return parent.spawn(
        Behaviors.supervise(behavior).onFailure(SupervisorStrategy.stop()),
        "pbft-" + name,
        DispatcherSelector.fromConfig(EventLoop.DISPATCHER));
  }

  Executor blocking() {
    return system.dispatchers().lookup(DispatcherSelector.blocking());
  }

  private void reportUnapprovedList() {
    List<String> configured = settings.list().identities();
    if (role == TrustStatus.Role.JOINING) {
      LOG.info(
          "This peer takes part in pBFT once the replicas approve its key with 'mesh trust approve'");
    } else if (view.base().number() <= view.epoch().number()
        && view.chain().epochs().stream()
            .noneMatch(it -> TrustList.of(it.roster()).identities().equals(configured))) {
      LOG.warn(
          "The participants in mesh.pbft.trust-list are not in force, so this peer uses those of epoch {}."
              + " Change them with 'mesh trust approve'",
          view.epoch().number());
    }
  }

  private void reportRestore(PbftBackup backup) {
    List<String> states =
        backup.groups().stream()
            .map(it -> "'%s' at %d".formatted(it.name(), it.sequence()))
            .toList();
    LOG.info("These pBFT groups start from a backup: {}", states);
    if (!backup.isSigned()) {
      LOG.warn(
          "The pBFT backup has no signatures, so its states are the word of one replica, and this"
              + " peer cannot tell whether the keys are new. Take a new backup soon");
    } else if (settings.list().signedBy().isEmpty()) {
      LOG.warn(
          "The signatures of the pBFT backup were checked only against the keys in the backup"
              + " itself. Add the line '{} FILE' to the trust list, with the old list as FILE",
          TrustList.SIGNED_BY);
    }
  }

  TrustView view() {
    return view;
  }

  void updateView(TrustView latest) {
    role = latest.role();
    view = latest;
    transport.updateContacts(latest.contacts());
  }

  public TrustChanges trust() {
    return trust;
  }

  public void listen(PbftListener listener) {
    listeners.add(listener);
  }

  /** Returns a group's replica set in the current epoch. */
  public ReplicaSet replicaSet(String groupName) {
    return view.epoch().replicaSet(groupName);
  }

  public List<PeerId> participants() {
    return view.epoch().roster().names();
  }

  public boolean isReplica() {
    return role == TrustStatus.Role.REPLICA;
  }

  boolean isRetired() {
    return role == TrustStatus.Role.RETIRED;
  }

  /** Returns whether the latest connection was refused for a key that the trust list lacks. */
  public boolean hasRefusedKey() {
    return transport.hasRefusedKey();
  }

  /** Returns keys that follow the list in force, so that a retired key proves nothing. */
  public PublicKeys keys() {
    return (signer, content, signature) ->
        host.publicKeys(view.epoch().roster()).isValid(signer, content, signature);
  }

  /**
   * Joins a group as a client. Also runs a replica if the trust list names this participant as a
   * replica.
   *
   * @throws IllegalArgumentException if the name is invalid or taken
   */
  public synchronized PbftGroup join(String name, ClientTable.Machine machine) {
    if (!Names.isValid(name, 100, "._-/") || groups.containsKey(name)) {
      throw new IllegalArgumentException(
          "the name '%s' of a pBFT group is taken, or is not 1 to 100 letters, digits, '.', '_', '-' or '/'"
              .formatted(name));
    }
    restored.flatMap(backup -> backup.snapshotOf(name)).ifPresent(machine::restore);
    PbftGroup group = new PbftGroup(this, name, machine);
    // An approval that finds the group in the map must reach the actor after this message.
    trustActor.accept(new TrustActor.Join(name, group::follow));
    groups.put(name, group);
    return group;
  }

  Set<String> groupNames() {
    return Set.copyOf(groups.keySet());
  }

  /** Throws {@link IllegalStateException} if a backup or a change would leave a group behind. */
  void checkAllJoined() {
    Chain chain = view.chain();
    Set<String> joined = groupNames();
    Set<String> known = new HashSet<>(joined);
    known.addAll(chain.current().groups());
    restored.ifPresent(backup -> backup.groups().forEach(it -> known.add(it.name())));
    Set<Bytes> nameless = new HashSet<>(storedIds);
    nameless.remove(Succession.NEWS);
    for (Epoch epoch : chain.epochs()) {
      nameless.remove(epoch.replicaSet(Epoch.CONTROL).groupId());
      known.forEach(name -> nameless.remove(epoch.replicaSet(name).groupId()));
    }
    int unjoined = known.size() - joined.size() + nameless.size();
    if (unjoined > 0 && isReplica()) {
      throw new IllegalStateException(
          "this peer runs the pBFT groups %s, but has data of %d more that its application has not joined"
              .formatted(groups.keySet(), unjoined));
    }
  }

  /** Joins a group with an application's machine. */
  public CompletionStage<Replicated> replicate(String name, ReplicatedMachine machine) {
    HostedMachine hosted = new HostedMachine(machine);
    PbftGroup group = join(name, hosted);
    return OpenCalls.get(system)
        .follow(EventLoop.of(system), PbftGroup::unanswered)
        .thenApply(loop -> new PbftReplicated(group, hosted, loop.group()));
  }

  /** Returns the groups of which this participant holds a replica, ordered by name. */
  public List<PbftGroup> hostedGroups() {
    return groups.values().stream().filter(PbftGroup::isReplica).toList();
  }

  /**
   * Takes a stable checkpoint from each of this participant's replicas. The checkpoints contain
   * every command that was acknowledged before this call. The stage fails like {@link
   * PbftGroup#propose}.
   *
   * @param names the groups to back up; empty for all
   * @throws IllegalStateException if no replica of a wanted group runs here
   */
  public synchronized CompletionStage<PbftBackup> backUp(Set<String> names) {
    if (!isReplica()) {
      throw new IllegalStateException("this peer holds no pBFT replica");
    } else if (!groups.keySet().containsAll(names)) {
      throw new IllegalStateException(
          "this peer runs the pBFT groups %s, not all of %s".formatted(groups.keySet(), names));
    } else if (names.isEmpty()) {
      checkAllJoined();
    }
    List<PbftGroup> wanted =
        groups.values().stream()
            .filter(it -> names.isEmpty() || names.contains(it.name()))
            .toList();
    return Stages.each(
            wanted, group -> group.nextCheckpoint().thenApply(it -> Map.entry(group.name(), it)))
        .thenApplyAsync(this::toBackup, system.executionContext());
  }

  private PbftBackup toBackup(List<Map.Entry<String, PbftActor.Checkpoint>> checkpoints) {
    Epoch epoch = view.epoch();
    if (checkpoints.stream().anyMatch(it -> it.getValue().epoch().number() != epoch.number())) {
      throw new ReplicatedLogException(
          Reason.UNAVAILABLE,
          "the trust list has changed to epoch %s during the backup; try again"
              .formatted(epoch.number()));
    }
    return PbftBackup.of(
        anchor.at(epoch),
        checkpoints.stream().map(it -> Map.entry(it.getKey(), it.getValue().stable())).toList());
  }
}
