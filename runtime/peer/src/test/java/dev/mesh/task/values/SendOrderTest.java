package dev.mesh.task.values;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.Stages;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class SendOrderTest {
  private final SendOrder order = new SendOrder(100_000, Runnable::run);
  private final List<String> sent = new ArrayList<>();
  private final CompletableFuture<String> upload = new CompletableFuture<>();

  private CompletionStage<Boolean> send(
      String id, long bytes, CompletionStage<String> value, String... after) {
    return order.send(
        id,
        List.of(after),
        bytes,
        () -> value,
        stored -> CompletableFuture.completedStage(sent.add(id)));
  }

  private CompletionStage<Boolean> send(String id, String... after) {
    return send(id, 0, CompletableFuture.completedStage(""), after);
  }

  private static void assertTooMuch(CompletionStage<?> call) {
    assertTrue(call.toCompletableFuture().isDone());
    assertEquals(
        Code.TOO_MUCH, assertThrows(TasksException.class, () -> Stages.await(call)).code());
  }

  @Test
  void anUploadHoldsBackItsKeyAndItsSuccessorsOnly() {
    send("k~1", 1, upload);
    send("k~2");
    send("next", "k~2");
    send("k");
    upload.complete("");
    assertEquals(List.of("k", "k~1", "k~2", "next"), sent);
    assertFalse(order.holdsBack("k~3", List.of("next")));
  }

  @Test
  void aFailedUploadKeepsTheLaterTasksOfItsKeyOut() {
    send("k~1", 1, upload);
    List<CompletionStage<Boolean>> later = List.of(send("k~2"), send("k~3"));
    upload.completeExceptionally(new TasksException.NoRoom("full"));
    later.forEach(SendOrderTest::assertTooMuch);
    send("k~1");
    assertEquals(List.of("k~1"), sent);
  }

  @Test
  void refusesAtOnceBeyondItsBytes() {
    send("a", 50_000, upload);
    send("b", 50_000, upload);
    assertTooMuch(send("c"));
    upload.complete("");
    send("c");
    assertEquals(Set.of("a", "b", "c"), Set.copyOf(sent));
  }

  @Test
  void theValuesOfAcceptedTasksTakeTurnsWithThoseOfNewTasks() {
    Budget budget = new Budget(1, Runnable::run);
    List<String> begun = new ArrayList<>();
    budget.run(1, () -> upload);
    for (String name : List.of("new1", "new2", "new3", "new4", "result1", "result2")) {
      Budget.Line line = name.startsWith("new") ? Budget.Line.GENERAL : Budget.Line.ACCEPTED_TASKS;
      budget.run(line, 1, () -> CompletableFuture.completedStage(begun.add(name)));
    }
    assertFalse(budget.hasRoom(0));

    upload.complete("");

    assertEquals(List.of("result1", "new1", "result2", "new2", "new3", "new4"), begun);
    assertTrue(budget.hasRoom(1));
  }

  @Test
  void theLineOfTransfersHasABound() {
    Budget line = new Budget(1, Runnable::run);
    for (int i = 0; i <= 10_000; i++) {
      assertFalse(line.run(1, () -> upload).toCompletableFuture().isDone());
    }
    assertTooMuch(line.run(1, () -> upload));
  }
}
