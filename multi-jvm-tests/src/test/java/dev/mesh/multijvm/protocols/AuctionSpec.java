package dev.mesh.multijvm.protocols;

import static dev.mesh.multijvm.protocols.Node.get;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.task.Task;
import dev.mesh.task.TaskResult;
import dev.mesh.task.Tasks;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The bid that fits a task wins it, and the task of a worker that crashes is auctioned again. Each
 * peer offers its role as a capability.
 */
final class AuctionSpec implements Spec {
  private static final String QUICK = "spec-quick";
  private static final String STUCK = "spec-stuck";

  @Override
  public void run(Node node) throws IOException {
    Tasks tasks = node.mesh().tasks();
    CompletableFuture<Void> started = new CompletableFuture<>();
    tasks.handle(QUICK, task -> CompletableFuture.completedStage(new byte[0]));
    if (node.is("c")) {
      tasks.handle(
          STUCK,
          task -> {
            started.complete(null);
            return new CompletableFuture<>();
          });
    }
    for (String role : Node.ROLES) {
      TaskResult result = get(node.submit(Task.of(QUICK).capabilities(List.of(role))));
      assertEquals(Optional.of(node.id(role)), result.peer());
    }

    Optional<CompletionStage<TaskResult>> stuck =
        node.is("b") ? Optional.of(node.submit(Task.of(STUCK))) : Optional.empty();
    if (node.is("c")) {
      get(started);
    }
    node.barrier("c has won");
    node.restartC(() -> tasks.handle(STUCK, task -> CompletableFuture.completedStage(new byte[0])));

    stuck
        .map(Node::get)
        .ifPresent(result -> assertEquals(Optional.of(node.id("a")), result.peer()));
  }
}
