package dev.mesh.groups;

import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.calls.GroupRouter;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.GroupStatus;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/** The {@link GroupRouter}s of this peer: one for each group of the mesh. */
final class GroupRouters {
  private final ActorContext<?> context;
  private final ReplicaManager.Environment environment;
  private final ActorRef<LinkedCalls.Command> links;
  private final Map<GroupId, ActorRef<GroupRouter.Command>> routers = new ConcurrentHashMap<>();

  /** For each group, the latest leader known to this peer's replica. */
  private final Map<GroupId, PeerId> leaders = new ConcurrentHashMap<>();

  GroupRouters(
      ActorContext<?> context,
      ReplicaManager.Environment environment,
      ActorRef<LinkedCalls.Command> links) {
    this.links = links;
    this.context = context;
    this.environment = environment;
  }

  /** Returns a live view of the routers, which other threads may read. */
  Map<GroupId, ActorRef<GroupRouter.Command>> all() {
    return routers;
  }

  /** Starts the group's router, or tells it which peers hold the group now. */
  void update(GroupId group, GroupEntry entry) {
    GroupRouter.Replicas replicas =
        new GroupRouter.Replicas(
            entry.members().voters(),
            Optional.of(environment.self()).filter(entry.members()::isVoter));
    ActorRef<GroupRouter.Command> router = routers.get(group);
    if (router == null) {
      routers.put(group, start(group, replicas));
    } else {
      router.tell(replicas);
    }
  }

  private ActorRef<GroupRouter.Command> start(GroupId group, GroupRouter.Replicas replicas) {
    return context.spawn(
        GroupRouter.create(
            new GroupRouter.Group(
                group, replicas, this::replicasAt, environment.host()::writeRefusal),
            environment.settings().calls()),
        "router-" + group,
        DispatcherSelector.fromConfig("mesh.replication.dispatcher"));
  }

  private Optional<Consumer<GroupCall>> replicasAt(PeerId peer) {
    return environment
        .refs()
        .<GroupCall>at(peer, PeerActor.REPLICAS)
        .map(replicas ->
            peer.equals(environment.self())
                ? replicas::tell
                : call -> links.tell(new LinkedCalls.Send(peer, replicas, call)));
  }

  /**
   * Tells the group's router about a new leader, so that calls to the old one are sent again at
   * once. Called on the replica's thread.
   */
  void onStatus(GroupStatus status) {
    GroupId group = status.group();
    status
        .leader()
        .filter(leader -> !leader.equals(leaders.get(group)))
        .ifPresent(leader -> {
          leaders.put(group, leader);
          routers.get(group).tell(new GroupRouter.LeaderChanged(leader));
        });
  }
}
