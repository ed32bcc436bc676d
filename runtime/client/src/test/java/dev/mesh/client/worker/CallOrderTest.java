package dev.mesh.client.worker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class CallOrderTest {
  private final CallOrder order = new CallOrder(10);

  private CompletableFuture<String> add(String subject, CompletionStage<?> answer) {
    return order
        .add(subject, () -> answer)
        .handle((done, failure) -> failure == null ? "sent" : failure.getMessage())
        .toCompletableFuture();
  }

  private String outcomeBehind(Code failure) {
    CompletableFuture<Void> first = new CompletableFuture<>();
    CompletableFuture<String> failed = add("k", first);
    CompletableFuture<String> second = add("k", CompletableFuture.completedStage(2));
    assertEquals("sent", add("other", CompletableFuture.completedStage(3)).join());
    first.completeExceptionally(new TasksException(failure, "refused"));
    assertTrue(failed.join().contains("refused"));
    return second.join();
  }

  @Test
  void noCallOvertakesOneThatMayBeRepeated() {
    assertTrue(outcomeBehind(Code.UNAVAILABLE).contains("the call was not sent"));
    assertEquals("sent", add("k", CompletableFuture.completedStage(1)).join());
  }

  @Test
  void callsGoOnBehindOneThatIsRefusedForGood() {
    assertEquals("sent", outcomeBehind(Code.INVALID));
  }
}
