package dev.mesh.peer.shards;

import dev.mesh.groups.ReplicaManager;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.peer.protocols.PeerContext;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;

/**
 * The sharded entities of the mesh, as one peer sees them. Thread-safe.
 *
 * <pre>{@code
 * Entities<Command> timers =
 *     shards.keepAlive(new EntityType<>("timers", Command.class, 16, Timer::create));
 * timers.tell(3, new Command.Wake());
 * }</pre>
 *
 * <p>An application's cluster can keep shards from moving (see {@link #obstacle}). Meanwhile, the
 * peer that should host an entity runs a <i>stand-in</i>: the same behavior, outside of Cluster
 * Sharding. So two instances of an entity may run at once, and an entity must fence its writes.
 */
public final class Shards {
  private final List<Entities<?>> types = new CopyOnWriteArrayList<>();
  private volatile ActorRef<ShardKeeper.Command> keeper; // set before the peer's services start
  private volatile Optional<Finding> obstacle = Optional.empty();

  /**
   * Starts the actors below the peer's guardian. Cluster Sharding starts once the peer is ready.
   */
  public void start(ActorContext<?> guardian, PeerContext peer) {
    // The keeper resumes, because each of its reviews corrects what an earlier one has left undone.
    keeper =
        guardian.spawn(
            Behaviors.supervise(ShardKeeper.create(peer, latest -> obstacle = latest))
                .onFailure(SupervisorStrategy.resume()),
            ShardKeeper.NAME,
            ReplicaManager.dispatcher());
    guardian.spawn(
        Behaviors.<ShardingEnvelope<Object>>receiveMessage(envelope -> {
          keeper.tell(ShardKeeper.Deliver.of(envelope));
          return Behaviors.same();
        }),
        PeerActor.STAND_INS.path());
  }

  /**
   * Keeps the entities of a type alive, spread over the peers that are no witnesses. Every peer,
   * also a witness, must call this method once for each type.
   */
  public <M> Entities<M> keepAlive(EntityType<M> type) {
    Entities<M> entities = new Entities<>(type, keeper::tell);
    types.add(entities);
    keeper.tell(new ShardKeeper.Add(entities));
    return entities;
  }

  /** Returns the numbers of the entities that run at this peer, by the name of their type. */
  public Map<String, Set<Integer>> hosted() {
    return types.stream().collect(Collectors.toMap(it -> it.type().name(), Entities::hosted));
  }

  /** Returns why shards cannot move now, and what to do about it; empty if they can. */
  public Optional<Finding> obstacle() {
    return obstacle;
  }

  /** Stops this peer's entities at once, so that a stop does not wait for a hand-off. */
  public void retire() {
    keeper.tell(ShardKeeper.Signal.RETIRE);
  }
}
