package dev.mesh.json;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.memory.TypedMemory;
import dev.mesh.task.Task;
import dev.mesh.task.TaskResult;
import dev.mesh.task.ledger.InternalTasks;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Other tests run beside this one, so its mapper differs from the default for one type only. */
class OwnMapperTest {
  private record Price(long cents) {}

  private interface PriceNames {
    @JsonProperty("amount")
    long cents();
  }

  @AfterEach
  void useTheDefault() {
    MeshJson.useDefault();
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(SOON.toSeconds(), TimeUnit.SECONDS);
  }

  @Test
  void servesTheApplicationButNotTheMesh(@TempDir Path folder) throws Exception {
    ObjectMapper own = MeshJson.newMapper().addMixIn(Price.class, PriceNames.class);
    MeshJson.use(ValueMapper.of(own));
    try (MeshOfOne app = MeshOfOne.start(folder, "")) {
      Mesh mesh = get(app.mesh().ready());
      mesh.tasks()
          .handle(
              "add",
              Price.class,
              input -> {
                Price fee = input.task().step("fee", Price.class, () -> new Price(1));
                Price tip = input.task().nextSignal("tip").as(Price.class).get();
                return CompletableFuture.completedStage(
                    new Price(input.payload().cents() + fee.cents() + tip.cents()));
              });
      Task task = Task.of("add", new Price(10));
      get(mesh.tasks().enqueue(task));
      get(mesh.tasks().signal(task.id(), "tip", MeshJson.write(new Price(2))));
      TaskResult sum = get(mesh.tasks().submit(task));
      assertEquals("{\"amount\":10}", task.payload().asUtf8());
      assertEquals("{\"amount\":13}", sum.value().asUtf8());
      assertEquals(new Price(13), sum.as(Price.class));

      TypedMemory<Price> prices = mesh.memory("prices", Price.class);
      get(prices.put("own", new Price(1)));
      get(TypedMemory.internal(prices.bytes(), Price.class).put("internal", new Price(1)));
      assertEquals("{\"amount\":1}", get(prices.bytes().get("own")).orElseThrow().value().asUtf8());
      assertEquals(
          "{\"cents\":1}", get(prices.bytes().get("internal")).orElseThrow().value().asUtf8());
      assertEquals("{\"cents\":1}", InternalTasks.of("a", new Price(1)).payload().asUtf8());
    }
  }
}
