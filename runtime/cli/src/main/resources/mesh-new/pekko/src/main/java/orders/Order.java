package orders;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;

/** A sharded entity that holds the items of one order. The mesh replicates its events. */
final class Order extends EventSourcedBehavior<Order.Add, Order.Added, List<Order.Added>> {
  static final EntityTypeKey<Add> KEY = EntityTypeKey.create(Add.class, "order");
  static final int MAX_ITEMS = 10;

  /** Marks the types to which application.conf binds a serializer. */
  interface Message {}

  /** The reply is the item's position in the order, from 1. */
  record Add(String taskId, String name, ActorRef<StatusReply<Integer>> replyTo)
      implements Message {}

  record Added(String taskId, String name) implements Message {}

  Order(String id) {
    super(
        PersistenceId.of(KEY.name(), id),
        SupervisorStrategy.restartWithBackoff(Duration.ofMillis(200), Duration.ofSeconds(5), 0.2));
  }

  @Override
  public List<Added> emptyState() {
    return List.of();
  }

  @Override
  public CommandHandler<Add, Added, List<Added>> commandHandler() {
    return (items, add) -> {
      // A task can come again after a failure, and must not add its item twice.
      int known = items.stream().map(Added::taskId).toList().indexOf(add.taskId());
      if (known >= 0) {
        return Effect().reply(add.replyTo(), StatusReply.success(known + 1));
      }
      if (items.size() >= MAX_ITEMS) {
        return Effect().reply(add.replyTo(), StatusReply.error("the order is full; begin another"));
      }
      return Effect()
          .persist(new Added(add.taskId(), add.name()))
          .thenReply(add.replyTo(), all -> StatusReply.success(all.size()));
    };
  }

  @Override
  public EventHandler<List<Added>, Added> eventHandler() {
    return (items, added) -> Stream.concat(items.stream(), Stream.of(added)).toList();
  }
}
