package dev.mesh.peer.shards;

import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/** The entities of one {@link EntityType}, wherever they run. Thread-safe. */
public final class Entities<M> {
  private final EntityType<M> type;
  private final Consumer<ShardKeeper.Command> keeper;
  private volatile Set<Integer> hosted = Set.of();
  private volatile Consumer<Set<Integer>> listener = numbers -> {};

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

  /** Calls a listener with {@link #hosted}, now and after each change. It must not block. */
  public synchronized void onHostedChange(Consumer<Set<Integer>> next) {
    listener = next;
    next.accept(hosted);
  }

  synchronized void updateHosted(Set<Integer> numbers) {
    if (!numbers.equals(hosted)) {
      hosted = Set.copyOf(numbers);
      listener.accept(hosted);
    }
  }
}
