package dev.mesh.task.builtin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.builtin.Verification.Look;
import dev.mesh.task.builtin.Verification.Stage;
import dev.mesh.task.ledger.VerifiedTask;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A verified task of two out of three, whose ledger drops the runs. */
class VerificationTest {
  private final Map<String, TaskView> kept = new HashMap<>();
  private final Map<String, Task> submitted = new HashMap<>();
  private final List<Bytes> steps = new ArrayList<>();

  /** The handler's latest run. */
  private Verification runs;

  private Object answer(Object argument) {
    if (argument instanceof Task run) {
      submitted.put(run.id(), run);
      kept.put(run.id(), TaskView.submitted(run.id(), run.kind()));
      return CompletableFuture.completedStage(new Tasks.Submitted(kept.get(run.id()), false));
    }
    String id = (String) argument;
    return kept.containsKey(id)
        ? CompletableFuture.completedStage(kept.get(id))
        : CompletableFuture.failedStage(new TasksException(TasksException.Code.NOT_FOUND, id));
  }

  /** Runs the handler again: replays the stored looks, and takes one more. */
  private Stage look() throws InterruptedException {
    Tasks tasks =
        (Tasks)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Tasks.class},
                (proxy, method, arguments) -> answer(arguments[0]));
    Bytes wrapped = VerifiedTask.wrap(Task.of("upper").agree(3, 2)).payload();
    runs = new Verification(tasks, VerifiedTask.read(wrapped), "run-");
    steps.forEach(step -> runs.remember(Look.read(step)));
    Look look = runs.look(Optional.empty());
    steps.add(JsonValues.write(look));
    return look.stage();
  }

  private void complete(int run, String peer, String result) {
    kept.put("run-" + run, ComparedRunsTest.completed(peer, result));
  }

  @Test
  void agreesAndNamesTheDissentAfterAllRunsWereDropped() throws Exception {
    look();
    for (String run : List.of("a=truth", "b=lie", "c=truth")) {
      complete(submitted.size(), run.substring(0, 1), run.substring(2));
      look();
      kept.values().removeIf(it -> it.status().terminal());
    }
    assertEquals(Stage.ENDED, look());
    assertEquals(Optional.of(Bytes.utf8("truth")), runs.agreed());
    assertEquals(Set.of(new PeerId("b")), runs.compared().dissent().keySet());
    assertEquals(3, submitted.size());
  }

  @Test
  void replacesARunThatWasDroppedUnseen() throws Exception {
    look();
    complete(1, "a", "truth");
    look();
    kept.clear();
    assertEquals(Stage.RUNNING, look());
    assertEquals(List.of("a"), submitted.get("run-3").peer().avoided());
    complete(3, "b", "truth");
    assertEquals(Stage.AGREED, look());
  }

  @Test
  void aLargeResultTakesNoRoomInTheSteps() throws Exception {
    String large = "x".repeat(256 * 1024);
    look();
    complete(1, "a", large);
    look();
    kept.remove("run-1");
    complete(2, "b", large);
    for (int handlerRun = 0; handlerRun < 2; handlerRun++) {
      look();
      assertTrue(runs.hasLargeResult());
      assertEquals(Optional.of(Bytes.utf8(large)), runs.agreed());
    }
    assertTrue(steps.stream().mapToInt(Bytes::length).sum() < 4096);
  }

  @Test
  void goesOnAfterTheStepsOfDataFormat4() throws Exception {
    steps.addAll(List.of(Bytes.utf8("\"RUNNING\""), Bytes.utf8("\"AGREED\"")));
    complete(1, "a", "truth");
    complete(2, "b", "truth");
    assertEquals(Stage.AGREED, look());
    assertEquals(Optional.of(Bytes.utf8("truth")), runs.agreed());
  }
}
