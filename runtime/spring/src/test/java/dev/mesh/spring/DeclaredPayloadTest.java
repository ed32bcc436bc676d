package dev.mesh.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mesh.task.PayloadReader;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Steps;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The replay of an export reads the payloads of a backlog without calling a handler. */
class DeclaredPayloadTest {
  record Order(int cents) {}

  static class Handlers {
    @MeshHandler("plain")
    void plain(Order order) {
      fail("the handler was called");
    }

    @MeshHandler(value = "sticky", stickyCancel = true)
    void sticky(Order order) {
      fail("the handler was called");
    }

    @MeshHandler("typed")
    void typed(Order order, Steps steps) {
      fail("the handler was called");
    }
  }

  @Test
  void eachFormOfHandlerReadsItsPayloadAlone() {
    List<TaskHandler> handlers = new ArrayList<>();
    MeshHandlers.register((kind, handler) -> handlers.add(handler), new Handlers());
    List<Object> asked = new ArrayList<>();
    TaskContext task =
        (TaskContext)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {TaskContext.class},
                (proxy, method, arguments) -> asked.add(arguments[0]));
    for (TaskHandler handler : handlers) {
      Object own = handler instanceof KindHandler<?, ?> typed ? typed.handler() : handler;
      assertInstanceOf(PayloadReader.class, own).readPayload(task);
    }
    assertEquals(List.of(Order.class, Order.class, Order.class), asked);
  }
}
