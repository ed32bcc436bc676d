package dev.mesh.langchain4j;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.agent.tool.ToolSpecification;
import dev.langchain4j.invocation.InvocationParameters;
import dev.langchain4j.service.tool.ToolProviderResult;
import dev.mesh.langchain4j.ScriptedProvider.Call;
import dev.mesh.task.TaskView;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replays a loop that asks one question for each customer, who is not among the arguments. */
@Tag("lane2")
class SameQuestionTest extends AgentFixture {
  private static final List<String> PAID = new CopyOnWriteArrayList<>();

  private final AtomicInteger runs = new AtomicInteger();

  static final class Customer {
    String name;
    boolean isPaid;

    Customer(String name, boolean isPaid) {
      this.name = name;
      this.isPaid = isPaid;
    }

    @Tool
    String pay(String input) {
      PAID.add(name);
      return name;
    }
  }

  record Account(Customer customer, long loadedAtNanos) {
    @Tool
    String pay(String input) {
      return customer.pay(input);
    }
  }

  static final class Teller {
    @Tool
    String pay(String input, InvocationParameters parameters) {
      return parameters.<Customer>get("customer").pay(input);
    }
  }

  @BeforeEach
  void servePayments() throws IOException {
    PAID.clear();
    serveCalls(new Call("pay", "all"));
  }

  private void pay(String name, String place, Steps steps) {
    Customer customer = new Customer(name, PAID.contains(name));
    var agent = DurableAgents.builder(ToolReplayTest.Session.class, steps).chatModel(model);
    InvocationParameters parameters = new InvocationParameters();
    switch (place) {
      case "field" -> agent.tools(customer);
      case "entity" -> agent.tools(new Account(customer, System.nanoTime()));
      case "provider" ->
          agent.toolProvider(it ->
              ToolProviderResult.builder()
                  .add(
                      ToolSpecification.builder().name("pay").build(),
                      (request, id) -> customer.pay(""))
                  .build());
      default -> {
        agent.tools(new Teller());
        parameters.put("customer", customer);
      }
    }
    agent.build().chat("pay", parameters);
  }

  private TaskHandle<String> startLoop(String place, List<String> orderOfReplays) {
    return start((it, steps) -> {
      for (String name : runs.incrementAndGet() == 1 ? List.of("ada", "bob") : orderOfReplays) {
        pay(name, place, steps);
        replay(steps);
      }
      return it;
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {"field", "entity", "provider", "parameter"})
  void aSwapStopsBeforeAnyEffect(String place) {
    TaskHandle<String> task = startLoop(place, List.of("bob", "ada"));

    await().atMost(Processes.TIMEOUT).until(() -> PAID.size() > 1 || isStopped(task.view()));
    assertEquals(List.of("ada"), PAID);
    task.cancel();
  }

  private static boolean isStopped(TaskView view) {
    return (view.error().orElse("") + view.why().orElse("")).contains("another order");
  }

  @Test
  void anotherDifferenceOnlyWarns() throws Exception {
    TaskHandle<String> task = startLoop("entity", List.of("ada", "bob"));
    resultOf(task);

    assertEquals(List.of("ada", "bob"), PAID);
    assertWarnsOf("the same question", task);
  }

  @Test
  void anEqualReplayHasNoWarning() throws Exception {
    TaskHandle<String> task =
        start((it, steps) -> {
          for (String name : List.of("ada", "bob", "ada")) {
            ask(agent(steps).tools(new Account(new Customer(name, false), 0)), false);
          }
          replay(steps);
          return it;
        });
    resultOf(task);

    assertEquals(List.of(), task.view().warnings());
  }
}
