package dev.mesh.langchain4j;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.langchain4j.agent.tool.ReturnBehavior;
import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.invocation.InvocationParameters;
import dev.langchain4j.service.AiServiceContext;
import dev.langchain4j.service.Result;
import dev.langchain4j.service.UserMessage;
import dev.langchain4j.service.tool.ToolExecutor;
import dev.langchain4j.service.tool.ToolService;
import dev.mesh.langchain4j.ScriptedProvider.Call;
import dev.mesh.langchain4j.release05.FrozenParts;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("lane2")
class ToolReplayTest extends AgentFixture {
  interface Session {
    String chat(@UserMessage String question, InvocationParameters parameters);
  }

  static final class Cart {
    private final List<String> items = new ArrayList<>();

    @Tool
    String add(String input) {
      items.add(input);
      return input;
    }

    @Tool
    String logIn(String input, InvocationParameters parameters) {
      parameters.put("user", input);
      return input;
    }
  }

  record Mall(Steps steps, List<Cart> carts) {
    @Tool
    String visit(String input) {
      return carts.get(0).add(input);
    }
  }

  record Bank(Steps steps, AtomicInteger calls) {
    @Tool
    String count(String input) {
      return input + calls.incrementAndGet();
    }

    @Tool
    @HandlerCode
    String flaky(String input) throws Exception {
      if (calls.incrementAndGet() == 1) {
        throw new IOException("database down");
      }
      return steps.step("pay", String.class, () -> "paid");
    }

    @Tool
    @HandlerCode
    String declined(String input) throws Exception {
      return steps.step(
          Step.<String>of(
                  "decline",
                  String.class,
                  () -> {
                    throw new IOException("declined");
                  })
              .retries(0));
    }

    @Tool
    @HandlerCode
    String wire(String input) throws Exception {
      return steps
          .step(
              Step.of("wire", Boolean.class, () -> new CountDownLatch(1).await(1, TimeUnit.MINUTES))
                  .atMostOnce()
                  .timeout(Duration.ofMillis(100)))
          .toString();
    }
  }

  record Office(Steps steps, LongConversation.Assistant colleague) {
    @Tool
    String delegate(String input) {
      return colleague.chat(input);
    }

    @Tool
    String pause(String input) {
      replay(steps);
      return input;
    }

    @Tool(returnBehavior = ReturnBehavior.IMMEDIATE)
    Map<String, Object> quote(String input) {
      return Map.of("amount", new BigDecimal(input));
    }
  }

  interface Quotes {
    Result<String> chat(String question);
  }

  private TaskHandle<String> startOffice(String tool) throws IOException {
    serveCalls(new Call(tool, "10.10"));
    return start((it, steps) -> {
      Office office = new Office(steps, agent(steps).build());
      DurableAgents.builder(Quotes.class, steps).chatModel(model).tools(office).build().chat(it);
      return it;
    });
  }

  @Test
  void anAgentInAStepNamesTheTool() throws Exception {
    assertFailsWith("give the tool 'delegate' @HandlerCode", startOffice("delegate"));
  }

  @Test
  void aWaitInAStepNamesTheTool() throws Exception {
    TaskHandle<String> task = startOffice("pause");

    assertFailsWith("inside a step", task);
    assertWarnsOf("give the tool 'pause' @HandlerCode", task);
  }

  @Test
  void anImmediateResultThatJsonChangesHasAWarning() throws Exception {
    TaskHandle<String> task = startOffice("quote");
    resultOf(task);

    assertWarnsOf("the tool 'quote'", task);
  }

  private String askAndReplay(Steps steps, Object tools, boolean streams) {
    String answer = ask(agent(steps).tools(tools), streams);
    replay(steps);
    return answer;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplayThatLacksTheStateOfAToolFails(boolean streams) throws Exception {
    serveCalls(new Call("add", "tea"));

    assertFailsWith("Cart.items", start((it, steps) -> askAndReplay(steps, new Cart(), streams)));
  }

  @Test
  void sharedObjectsMayChange() throws Exception {
    serveCalls(new Call("add", "tea"), new Call("count", "call "), new Call("visit", "jam"));
    Cart shared = new Cart();
    AtomicInteger calls = new AtomicInteger();
    TaskHandle<String> task =
        start((it, steps) -> {
          String answer =
              ask(
                  agent(steps)
                      .tools(shared, new Bank(steps, calls), new Mall(steps, List.of(shared))),
                  false);
          replay(steps);
          return answer;
        });

    assertEquals("tea|call 1|jam", resultOf(task));
    assertEquals(List.of("tea", "jam"), shared.items);
  }

  @Test
  void aReplayRestoresInvocationParameters() throws Exception {
    serveCalls(new Call("logIn", "ada"));
    TaskHandle<String> task =
        start((it, steps) -> {
          InvocationParameters parameters = new InvocationParameters();
          DurableAgents.builder(Session.class, steps)
              .chatModel(model)
              .tools(new Cart())
              .build()
              .chat(it, parameters);
          replay(steps);
          return parameters.<String>get("user");
        });

    assertEquals("ada", resultOf(task));
  }

  @Test
  void aReplayLeavesSharedInvocationParametersAlone() throws Exception {
    serveCalls(new Call("logIn", "ada"));
    InvocationParameters shared = new InvocationParameters();
    TaskHandle<String> task =
        start((it, steps) -> {
          DurableAgents.builder(Session.class, steps)
              .chatModel(model)
              .tools(new Cart())
              .build()
              .chat(it, shared);
          steps.step("switch", String.class, () -> (String) shared.asMap().put("user", "bob"));
          replay(steps);
          return it;
        });

    resultOf(task);
    assertEquals("bob", shared.<String>get("user"));
  }

  @Test
  void refusesAFrameworkThatKeepsItsOwnExecutors() {
    AiServiceContext context = AiServiceContext.create(Session.class);
    context.toolService =
        new ToolService() {
          @Override
          public Map<String, ToolExecutor> toolExecutors() {
            return new HashMap<>(super.toolExecutors());
          }
        };
    context.toolService.tools(List.<Object>of(new Cart()));

    assertFailsWith(
        "calls tools outside steps",
        start((it, steps) -> {
          FrozenParts.installTools(steps, context);
          return it;
        }));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theModelHearsOnlyOfFailuresThatAReplayRepeats(boolean streams) throws Exception {
    serveCalls(new Call("flaky", "x"), new Call("declined", "x"));
    AtomicInteger calls = new AtomicInteger();
    Kind<String, String> kind =
        Kind.of("flaky-" + streams, String.class, String.class)
            .retries(1)
            .backoff(Duration.ofMillis(1), Duration.ofMillis(1));
    workflows.handle(kind, (it, steps) -> askAndReplay(steps, new Bank(steps, calls), streams));

    assertEquals("paid|declined", resultOf(workflows.start(kind.task("hello"))));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anUnknownOutcomeReachesTheHandler(boolean streams) throws Exception {
    serveCalls(new Call("wire", "x"));
    TaskHandle<String> task =
        start((it, steps) -> {
          try {
            return ask(agent(steps).tools(new Bank(steps, new AtomicInteger())), streams);
          } catch (OutcomeUnknown e) {
            return "unknown";
          }
        });

    assertEquals("unknown", resultOf(task));
    assertEquals(1, provider.requests.size());
  }

  @Test
  void aCallNeverGetsTheResultOfAnother() throws Exception {
    serve(request -> {
      if (request.turn() == 0) {
        request.say("", new Call("add", "item " + request.number()));
      } else {
        request.say(request.results());
      }
    });
    Cart shared = new Cart();
    CompletableFuture<WrongVersion> caught = new CompletableFuture<>();
    TaskHandle<String> task =
        start((it, steps) -> {
          // The first run's first agent lacks the tool, as it might before a deploy.
          List<Object> tools = steps.attempt() == 1 ? List.of() : List.of(shared);
          try {
            ask(
                agent(steps)
                    .tools(tools)
                    .hallucinatedToolNameStrategy(
                        call -> ToolExecutionResultMessage.from(call, "unknown")),
                false);
          } catch (WrongVersion e) {
            caught.complete(e);
            throw e;
          }
          return askAndReplay(steps, shared, false);
        });

    String message = caught.get(SOON.toSeconds(), TimeUnit.SECONDS).getMessage();
    assertTrue(message.contains("would get the result"), message);
    assertEquals(List.of("item 3"), shared.items);
    task.cancel();
  }
}
