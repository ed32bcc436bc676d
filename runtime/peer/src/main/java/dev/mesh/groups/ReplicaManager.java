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
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.InitialDirectory;
import dev.mesh.protocols.raft.log.Membership;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ActorInitializationException;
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
 * UnreadableReplica}; other groups go on. The failed replica does not start again in this process,
 * because only a new process can recover its votes and acknowledgements. If the store fails, the
 * whole peer ends.
 */
public final class ReplicaManager extends AbstractBehavior<ReplicaManager.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaManager.class);

  /** The actor's name below the guardian. */
  public static final String NAME = "replication";

  /**
   * The longest reason in a replica's status, so that the statuses of many groups fit a message.
   */
  private static final int MAX_REASON_LENGTH = 250;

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

  private record ReplicaStopped(GroupId group) implements Command {}

  private enum Registration implements Command {
    MACHINE_ADDED
  }

  /**
   * The dependencies of the manager.
   *
   * @param directory the latest directory that this peer knows; {@link InitialDirectory} if there
   *     is none yet
   * @param machines opens the groups' state machines
   */
  public record Environment(
      PeerId self,
      Store store,
      Directory directory,
      GroupSettings settings,
      StateMachineFactory machines,
      PeerAdmission admission,
      Network network,
      Host host) {}

  /**
   * The parts that communicate with other peers.
   *
   * @param refs the actors of other peers
   * @param admin changes the members of groups
   * @param replicas receives other peers' calls for groups
   * @param services carries the messages of services over the streams between replicas
   * @param links forwards messages of other peers to this peer's {@link LinkResolver}
   */
  public record Network(
      PeerRefs refs,
      GroupAdmin admin,
      ReplicaProxy replicas,
      ServiceMessages services,
      ActorProxy<LinkResolver.Command> links) {}

  /**
   * Callbacks to the peer that runs the manager. Called from several threads; no method may block.
   */
  public interface Host {
    /** Returns why this peer accepts no writes at the moment; empty if it does accept them. */
    Optional<String> writeRefusal();

    /** Called when a replica's status has changed. */
    void onStatus(GroupStatus status);

    /** Called when this peer no longer has a working replica of the group. */
    void onReplicaGone(GroupId group);

    /** Called when the store has failed, so that this peer cannot continue. */
    void onFailure(Throwable cause);
  }

  private final Environment environment;
  private final ReplicaStreams streams;
  private final ReplicaOpener opener;
  private final HeldReplicas held;
  private final GroupRouters routers;
  private final Map<GroupId, ActorRef<GroupMessage>> running = new HashMap<>();

  /** Replicas that were told to stop and will then be erased. */
  private final Set<GroupId> stopping = new HashSet<>();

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
    if (entry != null) {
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
      try {
        opened = opener.open(group, name, replica, entrance);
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
    environment.network().replicas().add(group, actor);
  }

  private Behavior<GroupMessage> unreadable(GroupId group, Throwable cause) {
    // Pekko wraps what an actor throws while it starts.
    Throwable thrown = cause instanceof ActorInitializationException ? cause.getCause() : cause;
    Optional<String> entry = Optional.empty();
    if (thrown instanceof UnreadableCommandException) {
      String reason = String.valueOf(thrown.getMessage());
      entry =
          Optional.of(
              reason.length() <= MAX_REASON_LENGTH
                  ? reason
                  : reason.substring(0, MAX_REASON_LENGTH) + "...");
      LOG.error(
          "This peer has stopped its replica of {}: {}. Restart the peer with a build that knows"
              + " the command, usually the build of the other peers. Keep the data folder: the"
              + " replica goes on from that entry",
          group,
          reason,
          cause);
    } else {
      LOG.error(
          "This peer's replica of {} cannot be read or applied: {}. It takes no part in the group,"
              + " and will be replaced by a copy once two other members are up to date; 'mesh"
              + " status' says if that is impossible",
          group,
          cause.getMessage(),
          cause);
    }
    return UnreadableReplica.create(
        new UnreadableReplica.Parts(
            group,
            environment.self(),
            environment.network().admin(),
            UnreadableReplica.CHECK_INTERVAL,
            getContext().getSelf(),
            entry));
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
    GroupId group = confirmed.group();
    ActorRef<GroupMessage> replica = running.remove(group);
    if (replica != null) { // null if the replica has confirmed more than once
      stopping.add(group);
      local.remove(group);
      environment.network().replicas().remove(group);
      getContext().unwatch(replica);
      getContext().watchWith(replica, new ReplicaStopped(group));
      getContext().stop(replica);
    }
    return this;
  }

  private Behavior<Command> onReplicaStopped(ReplicaStopped stopped) {
    stopping.remove(stopped.group());
    erase(stopped.group());
    followDirectory(); // this peer may have become a member again
    return this;
  }

  private void erase(GroupId group) {
    held.erase(group);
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
