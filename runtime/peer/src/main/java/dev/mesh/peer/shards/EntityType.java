package dev.mesh.peer.shards;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.HashPlacement;
import java.util.Optional;
import java.util.function.IntFunction;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * A fixed number of entities, each in a shard of its own.
 *
 * @param name unique within the mesh, and a valid name of an actor
 * @param messages the entities' messages; those sent by {@link Entities#tell} must be {@code
 *     WireMessage}s
 * @param count the number of entities, equal at all peers; they are numbered from 0
 * @param behavior creates the entity with a number
 * @param preferredHost returns the peer that should host an entity; thread-safe. If the result is
 *     empty, or that peer is not available, the hash ring decides
 */
public record EntityType<M>(
    String name,
    Class<M> messages,
    int count,
    IntFunction<Behavior<M>> behavior,
    IntFunction<Optional<PeerId>> preferredHost) {

  /**
   * The shards of hash placement. Their entities get no messages: a peer names the shards that it
   * hosts in its standing bid, and the ledgers send it the tasks.
   */
  public static final EntityType<Void> HASH =
      new EntityType<>("hash", Void.class, HashPlacement.SHARDS, number -> Behaviors.empty());

  /** Creates a type whose entities are spread by the hash ring. */
  public EntityType(String name, Class<M> messages, int count, IntFunction<Behavior<M>> behavior) {
    this(name, messages, count, behavior, number -> Optional.empty());
  }
}
