package dev.mesh.peer.shards;

import dev.mesh.protocols.PeerId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.ShardRegion;

/**
 * The entities and stand-ins of one type that run at this peer. Used by the {@link ShardKeeper}'s
 * thread.
 */
final class LocalEntities<M> {
  private final ActorContext<ShardKeeper.Command> context;
  private final ActorRef<ShardRegion.StartEntityAck> acknowledgements;
  private final Entities<M> entities;
  private final EntityType<M> type;
  private final Map<Integer, ActorRef<M>> sharded = new HashMap<>();
  private final Map<Integer, ActorRef<M>> standIns = new HashMap<>();
  private Optional<Region<M>> region = Optional.empty();

  LocalEntities(ActorContext<ShardKeeper.Command> context, Entities<M> entities) {
    this.context = context;
    this.acknowledgements =
        context.messageAdapter(ShardRegion.StartEntityAck.class, ack -> ShardKeeper.Signal.WOKEN);
    this.entities = entities;
    this.type = entities.type();
  }

  EntityType<M> type() {
    return type;
  }

  /** Starts the shard region, unless it runs. Blocks. Returns false if the system stops first. */
  boolean startRegion(String ownAddress, Supplier<Hosts> hosts) {
    if (region.isEmpty()) {
      ActorRef<ShardKeeper.Command> keeper = context.getSelf();
      region =
          Region.start(
              context.getSystem(),
              type,
              number -> announcing(number, keeper),
              new HomeAllocation(type, ownAddress, hosts));
    }
    return region.isPresent();
  }

  /** Returns an entity that tells the keeper of its start. Called by the thread of a shard. */
  private Behavior<M> announcing(int number, ActorRef<ShardKeeper.Command> keeper) {
    return Behaviors.setup(entity -> {
      keeper.tell(new ShardKeeper.Started(type.name(), number, entity.getSelf()));
      return type.behavior().apply(number);
    });
  }

  void onStarted(int number, ActorRef<?> entity) {
    sharded.put(number, entity.unsafeUpcast());
    context.watchWith(entity, new ShardKeeper.Stopped(type.name(), number, entity));
    stopStandIn(number);
  }

  void onStopped(int number, ActorRef<?> entity) {
    sharded.remove(number, entity);
    standIns.remove(number, entity);
  }

  /**
   * Starts the entities whose home is this peer, and stops the stand-ins that are no longer needed.
   * Returns whether all of these entities already run in their shards.
   */
  boolean review(Hosts hosts, PeerId self) {
    boolean isComplete = true;
    for (int number = 0; number < type.count(); number++) {
      boolean isMissing =
          !sharded.containsKey(number) && hosts.home(type, number).equals(Optional.of(self));
      if (isMissing && hosts.obstacle().isPresent()) {
        standIns.computeIfAbsent(number, this::startStandIn);
      } else {
        stopStandIn(number);
        if (isMissing) {
          isComplete = false;
          region.orElseThrow().wake(number, Adapter.toClassic(acknowledgements));
        }
      }
    }
    Set<Integer> hosted = new HashSet<>(sharded.keySet());
    hosted.addAll(standIns.keySet());
    entities.updateHosted(hosted);
    return isComplete;
  }

  private ActorRef<M> startStandIn(int number) {
    ActorRef<M> standIn = context.spawnAnonymous(type.behavior().apply(number));
    context.watchWith(standIn, new ShardKeeper.Stopped(type.name(), number, standIn));
    return standIn;
  }

  private void stopStandIn(int number) {
    Optional.ofNullable(standIns.remove(number)).ifPresent(context::stop);
  }

  /** Gives a message to the entity or its stand-in at this peer, or else to the shard region. */
  void deliver(int number, Object message) {
    M typed = type.messages().cast(message);
    if (standIns.containsKey(number)) {
      standIns.get(number).tell(typed);
    } else if (sharded.containsKey(number)) {
      sharded.get(number).tell(typed);
    } else {
      region.ifPresent(it -> it.tell(number, typed));
    }
  }

  void stop() {
    Set.copyOf(standIns.keySet()).forEach(this::stopStandIn);
    region.ifPresent(Region::stop);
    entities.updateHosted(Set.of());
  }
}
