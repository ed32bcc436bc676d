package dev.mesh.groups;

import dev.mesh.groups.calls.GroupAdmin;
import dev.mesh.groups.calls.GroupMessage;
import dev.mesh.groups.calls.GroupSettings;
import dev.mesh.groups.calls.LocalReplica;
import dev.mesh.groups.calls.RoutedLog;
import dev.mesh.groups.link.ActorProxy;
import dev.mesh.groups.link.LinkResolver;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.groups.link.ServiceMessages;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.raftlog.HeldReplicas;
import dev.mesh.persistence.raftlog.HeldReplicas.Held;
import dev.mesh.persistence.raftlog.RaftLogStore;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.Store.Durability;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.InitialDirectory;
import dev.mesh.protocols.directory.ReplicaStop;
import dev.mesh.protocols.raft.log.Membership;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops the replicas that this peer holds. At start it recovers all replicas on disk;
 * only then can the replicated log be used. From then on it follows the {@link Directory}:
 *
 * <ul>
 *   <li>If this peer becomes a member of a group, an empty replica starts.
 *   <li>If this peer is no longer a member of a group, its replica is stopped and erased. The
 *       replica must first confirm the removal ({@link ConfirmRemoval}), because the directory may
 *       be older than the group's log.
 *   <li>Every group of the mesh has a router here ({@link GroupRouters}).
 * </ul>
 *
 * <p><b>Failure.</b> A replica that cannot be read, or that fails, is replaced by an {@link
 * UnreadableReplica}; other groups go on. A new {@link Discard} opens the replica of its ledger
 * again, whether the replica has failed or not. If the store fails, the whole peer ends.
 */
public final class ReplicaManager extends AbstractBehavior<ReplicaManager.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaManager.class);

  /** The actor's name below the guardian. */
  public static final String NAME = "replication";

  public sealed interface Command {}

  /** Carries the current directory. An outdated version is ignored. */
  public record DirectoryChanged(Directory directory) implements Command {}

  /** Makes all replicas hand over their leaderships, because this peer is about to stop. */
  public record Retire() implements Command {}

  /**
   * A replica agrees that its peer is no longer a member of the group, so the replica can be
   * erased.
   */
  record RemovalConfirmed(GroupId group) implements Command {}

  /** A replica that has failed asks for another try. */
  record Reopen(GroupId group) implements Command {}

  private record ReplicaStopped(GroupId group) implements Command {}

  /** A replica has stopped in order to be opened again. */
  private record Closed(GroupId group) implements Command {}

  /** All writes of a closed replica are readable, unless the store has failed. */
  private record Settled(GroupId group, Optional<Throwable> failure) implements Command {}

  private enum Registration implements Command {
    MACHINE_ADDED
  }

  /**
   * The dependencies of the manager.
   *
   * @param directory the latest directory that this peer knows; {@link InitialDirectory} if there
   *     is none yet
   * @param machines opens the groups' state machines
   * @param refs the actors of other peers
   * @param admin changes the members of groups
   * @param replicas receives other peers' calls for groups
   * @param services carries the messages of services over the streams between replicas
   * @param links forwards messages of other peers to this peer's {@link LinkResolver}
   */
  public record Environment(
      PeerId self,
      Store store,
      Directory directory,
      GroupSettings settings,
      StateMachineFactory machines,
      PeerAdmission admission,
      PeerRefs refs,
      GroupAdmin admin,
      ReplicaProxy replicas,
      ServiceMessages services,
      ActorProxy<LinkResolver.Command> links,
      Host host) {}

  /**
   * Callbacks to the peer that runs the manager. Called from several threads; only {@link #onStop}
   * may block.
   */
  public interface Host {
    /** Returns why this peer accepts no writes at the moment; empty if it does accept them. */
    Optional<String> writeRefusal();

    /** Called when a replica's status has changed. */
    void onStatus(GroupStatus status);

    /** Called when this peer no longer has a working replica of the group. */
    void onReplicaGone(GroupId group);

    /** Called when a replica has stopped, and with nothing when it is erased or opened again. */
    void onStop(GroupId group, Optional<Finding> why);

    /** Called when the store has failed, so that this peer cannot continue. */
    void onFailure(Throwable cause);
  }

  private final Environment environment;
  private final ReplicaStreams streams;
  private final ReplicaOpener opener;
  private final HeldReplicas held;
  private final GroupRouters routers;
  private final Map<GroupId, ActorRef<GroupMessage>> running = new HashMap<>();

  /** Replicas that were told to stop and will then be erased or opened again. */
  private final Set<GroupId> stopping = new HashSet<>();

  /** The discards with which each replica was opened. */
  private final Map<GroupId, List<Discard>> discards = new HashMap<>();

  /** The entry points for callers in this JVM, which read this map on their own threads. */
  private final Map<GroupId, LocalReplica> local = new ConcurrentHashMap<>();

  private long replicasStarted;
  private Directory directory;

  /**
   * Creates the manager. The manager blocks on disk I/O, so give it the dispatcher {@link
   * #dispatcher}.
   */
  public static Behavior<Command> create(Environment environment) {
    return Behaviors.setup(context -> new ReplicaManager(context, environment));
  }

  /** Returns the dispatcher for actors that sometimes block on disk I/O. */
  public static DispatcherSelector dispatcher() {
    return DispatcherSelector.fromConfig("mesh.replication.disk-dispatcher");
  }

  private ReplicaManager(ActorContext<Command> context, Environment environment) {
    super(context);
    RaftLogStore logs =
        new RaftLogStore(environment.store(), environment.admission().mesh().origin());
    this.environment = environment;
    this.streams = new ReplicaStreams(context, environment);
    this.routers = new GroupRouters(context, environment, streams.calls());
    this.opener = new ReplicaOpener(environment, logs, streams, this::onStatus);
    this.held = new HeldReplicas(environment.store(), logs);
    this.directory = environment.directory();
    ActorRef<Command> self = context.getSelf();
    environment.machines().onRegistered(() -> self.tell(Registration.MACHINE_ADDED));
    followDirectory();
    ReplicatedLogExtension.get(context.getSystem())
        .register(
            new RoutedLog(
                routers.all(),
                local,
                environment.host()::writeRefusal,
                context.getSystem(),
                environment.settings().calls().timeout()));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(DirectoryChanged.class, this::onDirectoryChanged)
        .onMessageEquals(Registration.MACHINE_ADDED, this::onMachineAdded)
        .onMessage(Retire.class, this::onRetire)
        .onMessage(RemovalConfirmed.class, this::onRemovalConfirmed)
        .onMessage(ReplicaStopped.class, this::onReplicaStopped)
        .onMessage(Reopen.class, this::onReopen)
        .onMessage(Closed.class, this::onClosed)
        .onMessage(Settled.class, this::onSettled)
        .onSignal(ChildFailed.class, this::onChildFailed)
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onDirectoryChanged(DirectoryChanged changed) {
    if (changed.directory().version() > directory.version()) {
      directory = changed.directory();
      followDirectory();
    }
    return this;
  }

  private Behavior<Command> onMachineAdded() {
    followDirectory();
    return this;
  }

  private Behavior<Command> onRetire(Retire retire) {
    running.values().forEach(replica -> replica.tell(new RaftReplica.Retire()));
    return this;
  }

  // Starting replicas.

  private void followDirectory() {
    directory.groups().forEach(routers::update);
    for (GroupId group : directory.groupsOf(environment.self())) {
      if (!held.all().containsKey(group)) {
        GroupEntry entry = directory.groups().get(group);
        held.add(group, entry.membersIndex() == 0 ? entry.members() : Membership.NONE);
      }
    }
    held.all().forEach(this::startOrRemove);
  }

  private void startOrRemove(GroupId group, Held replica) {
    GroupEntry entry = directory.groups().get(group);
    if (running.containsKey(group)
        && !discards.get(group).containsAll(directory.discardsOf(group))) {
      LOG.info(
          "This peer opens its replica of {} again, for {}", group, directory.discardsOf(group));
      stop(group, new Closed(group));
    } else if (entry != null) {
      startIfPossible(group, entry.name(), replica);
    }
    if (entry == null || !entry.members().isMember(environment.self())) {
      remove(group, entry == null ? Long.MAX_VALUE : entry.membersIndex());
    }
  }

  private void startIfPossible(GroupId group, String name, Held replica) {
    boolean canStart = environment.machines().isKnown(name) && !stopping.contains(group);
    if (canStart && !running.containsKey(group)) {
      LocalReplica entrance =
          new LocalReplica(environment.settings().calls(), routers.all().get(group)::tell);
      Behavior<GroupMessage> opened;
      discards.put(group, directory.discardsOf(group));
      environment.host().onStop(group, Optional.empty());
      try {
        opened = opener.open(group, name, replica, discards.get(group), entrance);
        local.put(group, entrance);
      } catch (RuntimeException e) { // damaged data or an application's machine may throw anything
        opened = unreadable(group, e);
      }
      start(group, opened);
    }
  }

  private void start(GroupId group, Behavior<GroupMessage> replica) {
    ActorRef<GroupMessage> actor =
        getContext()
            .spawn(replica, "replica-" + group + "-" + ++replicasStarted, ReplicaStreams.loop());
    getContext().watch(actor);
    running.put(group, actor);
    environment.replicas().add(group, actor);
  }

  private Behavior<GroupMessage> unreadable(GroupId group, Throwable cause) {
    ReplicaStop stop = ReplicaFailures.stopFor(cause);
    Finding finding = stop.finding(group, List.of(environment.self()), directory, false);
    if (stop.cause() == ReplicaStop.Cause.NO_ROOM) {
      LOG.warn("{} -> {}", finding.what(), finding.remedy());
    } else {
      LOG.error("{} -> {}", finding.what(), finding.remedy(), cause);
    }
    environment.host().onStop(group, Optional.of(finding));
    return UnreadableReplica.create(
        new UnreadableReplica.Parts(
            group,
            environment.self(),
            environment.admin(),
            UnreadableReplica.CHECK_INTERVAL,
            getContext().getSelf(),
            stop));
  }

  private Behavior<Command> onReopen(Reopen reopen) {
    if (running.containsKey(reopen.group())) {
      stop(reopen.group(), new Closed(reopen.group()));
    }
    return this;
  }

  /**
   * Waits for the queued writes, which have the replica's votes and acknowledgements. The end of a
   * write to the log may queue a deletion, so the wait has two rounds.
   */
  private Behavior<Command> onClosed(Closed closed) {
    environment.host().onReplicaGone(closed.group());
    Store store = environment.store();
    getContext()
        .pipeToSelf(
            store
                .write(new Batch(), Durability.SYNCED)
                .thenCompose(done -> store.write(new Batch(), Durability.SYNCED)),
            (done, failure) -> new Settled(closed.group(), Optional.ofNullable(failure)));
    return this;
  }

  private Behavior<Command> onSettled(Settled settled) {
    if (settled.failure().isPresent()) {
      environment.host().onFailure(settled.failure().get());
    } else {
      stopping.remove(settled.group());
      followDirectory();
    }
    return this;
  }

  // Removing replicas.

  private void remove(GroupId group, long membersIndex) {
    ActorRef<GroupMessage> replica = running.get(group);
    if (replica != null) {
      replica.tell(new ConfirmRemoval(membersIndex, getContext().getSelf()));
    } else if (!stopping.contains(group)) {
      erase(group);
    }
  }

  private Behavior<Command> onRemovalConfirmed(RemovalConfirmed confirmed) {
    if (running.containsKey(confirmed.group())) { // a replica may confirm more than once
      stop(confirmed.group(), new ReplicaStopped(confirmed.group()));
    }
    return this;
  }

  private void stop(GroupId group, Command whenStopped) {
    ActorRef<GroupMessage> replica = running.remove(group);
    stopping.add(group);
    local.remove(group);
    environment.replicas().remove(group);
    getContext().unwatch(replica);
    getContext().watchWith(replica, whenStopped);
    getContext().stop(replica);
  }

  private Behavior<Command> onReplicaStopped(ReplicaStopped stopped) {
    stopping.remove(stopped.group());
    erase(stopped.group());
    followDirectory(); // this peer may have become a member again
    return this;
  }

  private void erase(GroupId group) {
    held.erase(group);
    environment.host().onStop(group, Optional.empty());
    environment.host().onReplicaGone(group);
    LOG.info("This peer's replica of {} is erased: other peers hold the group now", group);
  }

  // Failures and shutdown.

  private Behavior<Command> onChildFailed(ChildFailed failure) {
    Optional<GroupId> group =
        running.keySet().stream()
            .filter(it -> running.get(it).path().equals(failure.getRef().path()))
            .findFirst();
    if (environment.store().failure().isPresent() || group.isEmpty()) {
      environment.host().onFailure(failure.cause());
    } else {
      local.remove(group.get());
      environment.host().onReplicaGone(group.get());
      start(group.get(), unreadable(group.get(), failure.cause()));
    }
    return this; // keep running, so that the routers can still answer or refuse calls
  }

  private Behavior<Command> onPostStop(PostStop signal) {
    streams.close();
    return this;
  }

  /** Called on the replica's thread. */
  private void onStatus(GroupStatus status) {
    environment.host().onStatus(status);
    routers.onStatus(status);
  }
}
