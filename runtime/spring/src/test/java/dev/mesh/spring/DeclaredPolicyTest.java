package dev.mesh.spring;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.TaskHandler;
import dev.mesh.workflow.KindHandler;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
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
}
