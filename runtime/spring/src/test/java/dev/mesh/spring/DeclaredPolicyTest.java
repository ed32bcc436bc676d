package dev.mesh.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.TaskHandler;
import dev.mesh.workflow.HandledKinds;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class DeclaredPolicyTest {
  static class Handlers {
    @MeshHandler(value = "pay", doNotRetry = IOException.class)
    void pay() {}
  }

  @Test
  void theErrorsThatAreNotRetriedReachTheKind() {
    List<TaskHandler> handlers = new ArrayList<>();
    MeshHandlers.register((kind, handler) -> handlers.add(handler), new Handlers());

    KindHandler<?, ?> typed = assertInstanceOf(KindHandler.class, handlers.get(0));
    assertTrue(typed.kind().doesNotRetry(new IOException()));
  }

  static class Orders {
    @MeshHandler(value = "declared-order", workflow = true)
    void order(Steps steps) {}

    @MeshHandler("forgotten-order")
    void forgotten(Steps steps) {}
  }

  @Test
  void theLogNamesOnlyAHandlerThatContradictsItsKind() {
    Logger log = Logger.getLogger(Kind.class.getName());
    List<String> lines = new CopyOnWriteArrayList<>();
    MeshHandlers.register(HandledKinds::add, new Orders());

    log.setFilter(it -> lines.add(Arrays.toString(it.getParameters())));
    try {
      Kind.workflow("declared-order", Void.class, Void.class).task(null);
      Kind.of("forgotten-order", Void.class, Void.class).task(null);
      Kind.of("forgotten-order", Void.class, Void.class).exact().task(null);
    } finally {
      log.setFilter(null);
    }

    assertEquals(
        List.of("[%s.forgotten, forgotten-order, exact]".formatted(Orders.class.getName())),
        lines.stream().filter(it -> it.contains("-order")).toList());
  }

  static class JobWithSteps {
    @MeshHandler(value = "mail", job = true)
    void mail(Steps steps) {}
  }

  @Test
  void aJobGetsNoSteps() {
    assertThrows(
        IllegalStateException.class,
        () -> MeshHandlers.register(HandledKinds::add, new JobWithSteps()));
  }
}
