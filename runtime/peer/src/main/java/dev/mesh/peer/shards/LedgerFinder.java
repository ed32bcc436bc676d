package dev.mesh.peer.shards;

import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Makes each ledger a sharded entity that lives where its group leads, and asks that entity for the
 * leader. Calls do not pass through the entity: a peer keeps the answer, and uses its link to the
 * leader. Thread-safe.
 */
public final class LedgerFinder {
  record Locate(ActorRef<Location> replyTo) implements WireMessage {}

  /** The leader of a ledger in a Raft term. */
  public record Location(int ledger, PeerId leader, long term) implements WireMessage {}

  /**
   * What this peer knows about the ledgers. All functions are thread-safe.
   *
   * @param groups the group of each ledger
   * @param replica returns the status of this peer's replica of a group
   * @param leader returns the leader of a ledger that was announced last
   */
  public record Ledgers(
      List<GroupId> groups,
      Function<GroupId, Optional<GroupStatus>> replica,
      IntFunction<Optional<PeerId>> leader) {}

  private final Entities<Locate> entities;
  private final ActorRef<Location> answers;

  /**
   * Keeps the entities alive, and starts a child of {@code guardian} that receives their answers.
   */
  public LedgerFinder(
      ActorContext<?> guardian, Shards shards, Ledgers ledgers, Consumer<Location> onFound) {
    this.entities =
        shards.keepAlive(
            new EntityType<>(
                "ledgers",
                Locate.class,
                ledgers.groups().size(),
                number -> entity(number, ledgers),
                ledgers.leader()));
    this.answers =
        guardian.spawn(
            Behaviors.receiveMessage(location -> {
              onFound.accept(location);
              return Behaviors.same();
            }),
            "ledger-finder");
  }

  /** Asks for the leader of a ledger. No answer comes while the entity's host is dead. */
  public void locate(int ledger) {
    entities.tell(ledger, new Locate(answers));
  }

  /** Returns an entity that answers from its peer's replica, and otherwise stays silent. */
  private static Behavior<Locate> entity(int number, Ledgers ledgers) {
    return Behaviors.receiveMessage(locate -> {
      ledgers
          .replica()
          .apply(ledgers.groups().get(number))
          .flatMap(it -> it.leader().map(leader -> new Location(number, leader, it.term())))
          .ifPresent(locate.replyTo()::tell);
      return Behaviors.same();
    });
  }
}
