package dev.mesh.peer.shards;

import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/** The entities of one {@link EntityType}, wherever they run. Thread-safe. */
public final class Entities<M> {
  private final EntityType<M> type;
  private final Consumer<ShardKeeper.Command> keeper;
  private volatile Set<Integer> hosted = Set.of();
  private volatile Runnable listener = () -> {};

  Entities(EntityType<M> type, Consumer<ShardKeeper.Command> keeper) {
    this.type = type;
    this.keeper = keeper;
  }

  EntityType<M> type() {
    return type;
  }

  /**
   * Sends a message to an entity. The message may be lost while the entity moves, so a sender that
   * needs an answer repeats its message.
   */
  public void tell(int number, M message) {
    keeper.accept(
        new ShardKeeper.Send(type.name(), Objects.checkIndex(number, type.count()), message));
  }

  /** Returns the numbers of the entities that run at this peer, including stand-ins. */
  public Set<Integer> hosted() {
    return hosted;
  }

  /** Sets the listener that is called after {@link #hosted} has changed. It must not block. */
  public void onHostedChange(Runnable next) {
    listener = next;
  }

  void updateHosted(Set<Integer> numbers) {
    if (!numbers.equals(hosted)) {
      hosted = Set.copyOf(numbers);
      listener.run();
    }
  }
}
