package orders;

import dev.mesh.Mesh;
import dev.mesh.pekko.ActorWorkers;
import dev.mesh.pekko.MeshStreams;
import dev.mesh.pekko.TaskOutcome;
import dev.mesh.workflow.Kind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/** The kind of task, its worker, and a stream of such tasks. */
final class Orders {
  record Item(String order, String name) {}

  /** The retries outlast the move of an entity to another member. */
  static final Kind<Item, Integer> ADD =
      Kind.workflow("add-item", Item.class, Integer.class)
          .retries(30)
          .backoff(Duration.ofMillis(200), Duration.ofSeconds(2));

  private Orders() {}

  /** Makes the entities the workers of the kind. Every member calls this. */
  static void start(Mesh mesh) {
    var region =
        ClusterSharding.get(mesh.system())
            .init(Entity.of(Order.KEY, entity -> new Order(entity.getEntityId())));
    mesh.workflows()
        .handle(
            ADD,
            ActorWorkers.entity(
                mesh.system(),
                region,
                Item::order,
                Duration.ofSeconds(5),
                (item, task, replyTo) -> new Order.Add(task.id(), item.name(), replyTo)));
  }

  /** Adds items, 16 at a time. The ids keep a repeated call from starting its tasks again. */
  static CompletionStage<List<TaskOutcome<Integer>>> addAll(Mesh mesh, List<Item> items) {
    return Source.from(items)
        .map(item -> ADD.task(item).id(item.order() + "." + item.name()))
        .via(MeshStreams.outcomes(mesh, 16))
        .runWith(Sink.seq(), mesh.system());
  }
}
