package dev.mesh.pbft;

import com.typesafe.config.ConfigException;
import dev.mesh.events.Offence;
import dev.mesh.groups.link.EventLoop;
import dev.mesh.groups.link.Parent;
import dev.mesh.pbft.link.Ed25519;
import dev.mesh.pbft.link.PbftTransport;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.store.PeerIdentity;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.Names;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Signatures;
import dev.mesh.statemachine.Replicated;
import dev.mesh.statemachine.ReplicatedMachine;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This participant's keys, connections and pBFT groups. The connections and groups stop when the
 * actor system terminates. Thread-safe.
 */
public final class PbftService {
  private static final String REPLICAS = "pbft-replicas";
  private static final String PARTICIPANTS = "pbft-participants";

  /**
   * The first request number is the start time in milliseconds, shifted left by this many bits. So
   * a restart reuses no number, as long as the peer makes fewer than 2^20 requests per millisecond.
   */
  private static final int NUMBER_BITS = 20;

  final ActorSystem<?> system;
  final Parent parent;
  final PbftSettings settings;
  final Store store;
  final Ed25519 keys;
  final PbftTransport transport;
  final boolean hasLostDisk;
  final long firstRequestNumber;
  final Consumer<Offence> onOffence;
  private final GroupIds groupIds;

  /**
   * The ids of the groups that had a state when this peer started, and that have not been joined
   * since.
   */
  private final Set<Bytes> unjoined;

  private final Map<String, PbftGroup> groups = new TreeMap<>();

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
    this.store = store;
    this.firstRequestNumber = incarnation << NUMBER_BITS;
    this.onOffence = onOffence;
    this.groupIds =
        new GroupIds(
            settings.list(), settings.meshName(), settings.restored().map(PbftBackup::digest));
    this.unjoined = ReplicaDisk.groupIds(store);
    boolean hasVotes = !unjoined.isEmpty();
    settings
        .restored()
        .ifPresent(
            backup -> backup.groups().forEach(it -> unjoined.add(replicaSet(it.name()).groupId())));
    SigningKey key = SigningKey.of(store);
    this.hasLostDisk = !key.wasMadeWith(store);
    try {
      this.keys = new Ed25519(settings.list(), settings.name(), key);
      checkAgainstFormerList(hasVotes);
      this.transport =
          new PbftTransport(settings.list(), key, settings.meshName(), settings.localHost());
    } catch (IllegalArgumentException e) {
      throw new ConfigException.Generic("mesh.pbft.trust-list: " + e.getMessage(), e);
    }
    system.classicSystem().registerOnTermination(transport::close);
    if (!hasVotes) {
      settings.restored().ifPresent(this::reportRestore);
    }
  }

  private void reportRestore(PbftBackup backup) {
    Logger log = LoggerFactory.getLogger(PbftService.class);
    List<String> restored =
        backup.groups().stream()
            .map(it -> "'%s' at %d".formatted(it.name(), it.sequence()))
            .toList();
    log.info("These pBFT groups start from a backup: {}", restored);
    if (!backup.isSigned()) {
      log.warn(
          "The pBFT backup has no signatures, so its states are the word of one replica, and this"
              + " peer cannot tell whether the keys are new. Take a new backup soon");
    } else if (settings.list().signedBy().isEmpty()) {
      log.warn(
          "The signatures of the pBFT backup were checked only against the keys in the backup"
              + " itself. Add the line '{} FILE' to the trust list, with the old list as FILE",
          TrustList.SIGNED_BY);
    }
  }

  /** Refuses a changed trust list if the change would invalidate the stored votes and requests. */
  private void checkAgainstFormerList(boolean hasVotes) {
    PeerIdentity stored = new PeerIdentity(store);
    Bytes replicas = replicaSet("").groupId();
    List<String> now = settings.list().identities();
    List<String> before =
        stored.meta(PARTICIPANTS).map(it -> Bytes.wrap(it).asUtf8().lines().toList()).orElse(now);
    boolean isCompatible =
        stored.meta(REPLICAS).map(Bytes::wrap).orElse(replicas).equals(replicas)
            && now.containsAll(before);
    if (!isCompatible && hasVotes) {
      throw new IllegalArgumentException(
          "this data folder has votes for the participants %s; keep those, mesh.name and the 'restore:' line. You can only add clients or change addresses"
              .formatted(before));
    }
    stored.putMeta(REPLICAS, replicas.toArray());
    stored.putMeta(PARTICIPANTS, Bytes.utf8(String.join("\n", now)).toArray());
  }

  /** Returns a group's replica set. After a restore, the group's id depends on the backup. */
  public ReplicaSet replicaSet(String groupName) {
    return groupIds.replicaSet(groupName);
  }

  public Set<PeerId> participants() {
    return settings.list().participants().keySet();
  }

  public boolean isReplica() {
    return settings.list().replicas().contains(settings.name());
  }

  /** Returns whether the latest connection was refused for a key that the trust list lacks. */
  public boolean hasRefusedKey() {
    return transport.hasRefusedKey();
  }

  public Signatures keys() {
    return keys;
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
    if (isReplica()) {
      settings.restored().flatMap(backup -> backup.snapshotOf(name)).ifPresent(machine::restore);
    }
    unjoined.remove(replicaSet(name).groupId());
    return groups.computeIfAbsent(name, any -> new PbftGroup(this, name, machine));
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
  public synchronized List<PbftGroup> hostedGroups() {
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
    } else if (names.isEmpty() && !unjoined.isEmpty()) {
      throw new IllegalStateException(
          "this peer runs the pBFT groups %s, but has data of %d more that its application has not joined"
              .formatted(groups.keySet(), unjoined.size()));
    }
    List<PbftGroup> wanted =
        groups.values().stream()
            .filter(it -> names.isEmpty() || names.contains(it.name()))
            .toList();
    return Stages.each(
            wanted, group -> group.nextCheckpoint().thenApply(it -> Map.entry(group.name(), it)))
        .thenApplyAsync(all -> PbftBackup.of(groupIds, all), system.executionContext());
  }
}
