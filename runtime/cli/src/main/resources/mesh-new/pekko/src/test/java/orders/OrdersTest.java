package orders;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.mesh.Mesh;
import dev.mesh.pekko.TaskOutcome;
import dev.mesh.testkit.MeshApplication;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.junit.jupiter.api.Test;

/** Gives each test a new peer in this JVM, with the application's configuration. */
@MeshTest(
    peers = 1,
    mode = MeshTest.Mode.ONE_JVM,
    configuration = "application.conf",
    settings = "mesh.replication.call-timeout = 1m", // for a busy machine
    application = OrdersTest.Application.class)
class OrdersTest {
  static class Application implements MeshApplication {
    @Override
    public void start(Mesh mesh) {
      Orders.start(mesh);
    }
  }

  @Test
  void aFullOrderFailsOneTaskAndNotTheStream(MeshCluster cluster) {
    List<Orders.Item> items =
        IntStream.rangeClosed(0, Order.MAX_ITEMS)
            .mapToObj(number -> new Orders.Item("ada", "item-" + number))
            .toList();

    var outcomes = Orders.addAll(cluster.mesh(0), items).toCompletableFuture().join();

    assertEquals(items.size(), outcomes.size());
    assertEquals(1, outcomes.stream().filter(TaskOutcome.Failed.class::isInstance).count());
  }

  @Test
  void aTaskThatComesTwiceAddsOneItem(MeshCluster cluster) {
    var system = cluster.mesh(0).system();
    var clerk = system.systemActorOf(Clerk.create(), "clerk", Props.empty());
    CompletionStage<TaskOutcome<Integer>> taken =
        AskPattern.askWithStatus(
            clerk,
            replyTo -> new Clerk.Take(new Orders.Item("ada", "tea"), replyTo),
            Clerk.TIMEOUT,
            system.scheduler());
    String id =
        assertInstanceOf(TaskOutcome.Completed.class, taken.toCompletableFuture().join()).id();

    CompletionStage<Integer> position =
        AskPattern.askWithStatus(
            ClusterSharding.get(system).entityRefFor(Order.KEY, "ada"),
            replyTo -> new Order.Add(id, "tea", replyTo),
            Clerk.TIMEOUT,
            system.scheduler());

    assertEquals(1, position.toCompletableFuture().join());
  }
}
