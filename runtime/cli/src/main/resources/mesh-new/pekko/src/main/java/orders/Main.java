package orders;

import dev.mesh.Mesh;
import dev.mesh.pekko.MeshStreams;
import dev.mesh.pekko.TaskOutcome;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Starts a member of the cluster, which is also a peer, and adds a few items to orders. */
public final class Main {
  public static void main(String[] args) {
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "orders");
    try {
      Mesh mesh = Mesh.get(system);
      mesh.failed().thenAcceptAsync(Main::exit);
      MeshStreams.events(mesh, 0)
          .mapConcat(batch -> batch.events())
          .runForeach(event -> System.out.println("event: " + event.what().text()), system);
      mesh.ready().toCompletableFuture().join();
      Orders.start(mesh);
      addSomeItems(mesh, system.systemActorOf(Clerk.create(), "clerk", Props.empty()));
    } catch (RuntimeException e) {
      exit(e);
    }
  }

  private static void addSomeItems(Mesh mesh, ActorRef<Clerk.Command> clerk) {
    Orders.addAll(mesh, List.of(new Orders.Item("ada", "tea"), new Orders.Item("ada", "milk")))
        .whenComplete((outcomes, failure) -> print("stream", outcomes, failure));
    CompletionStage<TaskOutcome<Integer>> taken =
        AskPattern.askWithStatus(
            clerk,
            replyTo -> new Clerk.Take(new Orders.Item("grace", "coffee"), replyTo),
            Clerk.TIMEOUT,
            mesh.system().scheduler());
    taken.whenComplete((outcome, failure) -> print("clerk", outcome, failure));
  }

  private static void print(String source, Object result, Throwable failure) {
    System.out.println(source + ": " + (failure == null ? result : failure));
  }

  private static void exit(Throwable cause) {
    cause.printStackTrace();
    System.exit(1);
  }
}
