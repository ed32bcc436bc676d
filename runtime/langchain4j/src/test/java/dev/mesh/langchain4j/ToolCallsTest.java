package dev.mesh.langchain4j;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.langchain4j.agent.tool.ReturnBehavior;
import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.service.tool.BeforeToolExecution;
import dev.langchain4j.service.tool.ToolErrorHandlerResult;
import dev.langchain4j.service.tool.ToolExecutionErrorHandler;
import dev.langchain4j.service.tool.ToolProviderResult;
import dev.langchain4j.service.tool.ToolService;
import dev.mesh.langchain4j.ScriptedProvider.Call;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("lane2")
class ToolCallsTest extends AgentFixture {
  private static final Signal<String> GO = Signal.of("go", String.class);

  private final List<String> log = new CopyOnWriteArrayList<>();
  private final CyclicBarrier pair = new CyclicBarrier(2);

  record Receipt(String item) {}

  interface Shop {
    Receipt buy(String wish);
  }

  final class Tools {
    private final Steps steps;

    Tools(Steps steps) {
      this.steps = steps;
    }

    @Tool
    String echo(String input) {
      log.add(input);
      return input;
    }

    @Tool
    String meet(String input) throws Exception {
      pair.await(1, TimeUnit.MINUTES);
      return echo(input);
    }

    @Tool
    String fail(String input) {
      throw new IllegalStateException(echo(input) + System.nanoTime());
    }

    @Tool
    String block(String input) throws InterruptedException {
      log.add(input);
      new CountDownLatch(1).await();
      return input;
    }

    @Tool
    String waitInStep(String input) throws Exception {
      return steps.signal(GO);
    }

    @Tool(returnBehavior = ReturnBehavior.IMMEDIATE)
    Object sell(String input) {
      return new Receipt(echo(input));
    }

    @Tool
    @HandlerCode
    String confirm(String input) throws Exception {
      return steps.signal(GO);
    }

    @Tool
    @HandlerCode
    String delegate(String input) {
      return agent(steps).tools(this).build().chat(input);
    }

    @Tool
    @HandlerCode
    String child(String input) throws Exception {
      return steps.run(Kind.of(input, String.class, String.class).task("child"));
    }
  }

  private static void awaitSignalWait(TaskHandle<String> task) {
    await()
        .atMost(Processes.TIMEOUT)
        .until(() ->
            task.view().status() != TaskStatus.RUNNING
                && task.view().why().orElse("").contains("signal"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneToolWaitsWhileOthersRunInParallel(boolean streams) throws Exception {
    serveCalls(
        new Call("confirm", "x"),
        new Call("meet", "a"),
        new Call("meet", "a"),
        new Call("echo", ""));
    TaskHandle<String> task =
        start((it, steps) ->
            ask(agent(steps).tools(new Tools(steps)).executeToolsConcurrently(), streams));
    awaitSignalWait(task);
    assertEquals(3, log.size());
    task.signal(GO, "yes");

    assertEquals("yes|a|a|", resultOf(task));
    assertEquals(3, log.size());
    assertEquals(2, provider.requests.size());
  }

  @Test
  void onErrorNeverSeesAWait() throws Exception {
    serveCalls(new Call("confirm", "x"));
    TaskHandle<String> task =
        start((it, steps) -> {
          StringBuilder text = new StringBuilder();
          agent(steps).tools(new Tools(steps)).build().stream(it)
              .onPartialResponse(text::append)
              .onError(error -> log.add(error.toString()))
              .start();
          return text.toString();
        });
    awaitSignalWait(task);
    task.signal(GO, "yes");

    assertEquals("yes", resultOf(task));
    assertEquals(List.of(), log);
  }

  @Test
  void theModelSeesTheSameFailureInAReplay() throws Exception {
    serveCalls(new Call("fail", "broken"));
    Set<String> seen = ConcurrentHashMap.newKeySet();
    TaskHandle<String> task =
        start((it, steps) -> {
          ask(
              agent(steps)
                  .tools(new Tools(steps))
                  .afterToolExecution(tool -> seen.add(tool.hasFailed() + tool.result())),
              false);
          replay(steps);
          return it;
        });
    resultOf(task);

    assertEquals(1, seen.size(), seen.toString());
    assertTrue(seen.iterator().next().startsWith("truebroken"), seen.toString());
    assertEquals(List.of("broken"), log);
  }

  @ParameterizedTest
  @ValueSource(strings = {"confirm", "block"})
  void aCancelReachesTheHandlerAndNotTheModel(String tool) throws Exception {
    serveCalls(new Call(tool, "begun"));
    CompletableFuture<Cancelled> caught = new CompletableFuture<>();
    List<Throwable> told = new CopyOnWriteArrayList<>();
    ToolExecutionErrorHandler tell =
        (error, context) -> {
          told.add(error);
          return ToolErrorHandlerResult.text("failed");
        };
    TaskHandle<String> task =
        start((it, steps) -> {
          try {
            return ask(agent(steps).tools(new Tools(steps)).toolExecutionErrorHandler(tell), true);
          } catch (Cancelled e) {
            caught.complete(e);
            throw e;
          }
        });
    if (tool.equals("confirm")) {
      awaitSignalWait(task);
    } else {
      await().atMost(Processes.TIMEOUT).until(() -> !log.isEmpty());
    }
    task.cancel();

    caught.get(SOON.toSeconds(), TimeUnit.SECONDS);
    assertEquals(List.of(), told);
    assertEquals(1, provider.requests.size());
  }

  @ParameterizedTest
  @ValueSource(strings = {"passes", "replaces", "catches"})
  void aToolThatHasThrownNeverRunsAgainByItself(String handler) throws Exception {
    serveCalls(new Call("fail", "charged"));
    Kind<String, String> kind =
        Kind.of("throwing-" + handler, String.class, String.class)
            .retries(2)
            .backoff(Duration.ofMillis(1), Duration.ofMillis(1));
    workflows.handle(
        kind,
        (it, steps) -> {
          try {
            return ask(
                agent(steps)
                    .tools(new Tools(steps))
                    .toolExecutionErrorHandler(
                        ToolExecutionErrorHandler.failInvocationUnlessVisibleToLlm()),
                false);
          } catch (IllegalStateException e) {
            if (handler.equals("catches")) {
              replay(steps);
            }
            throw handler.equals("passes") ? e : new IllegalArgumentException(e.getMessage());
          }
        });

    assertFailsWith("charged", workflows.start(kind.task("hello")));
    assertEquals(List.of("charged"), log);
  }

  @Test
  void aWaitInsideAStepFailsTheTask() throws Exception {
    serveCalls(new Call("waitInStep", "x"));

    assertFailsWith(
        "inside a step", start((it, steps) -> ask(agent(steps).tools(new Tools(steps)), false)));
    assertEquals(1, provider.requests.size());
  }

  @Test
  void anAgentInAToolWaitsAndRunsAChild() throws Exception {
    String child = handle((it, steps) -> "from the " + it).name();
    serve(request -> {
      if (request.turn() > 0) {
        request.say(request.results());
      } else if (request.body().get("messages").toString().contains("inner")) {
        request.say("", new Call("echo", "in"), new Call("confirm", "x"), new Call("child", child));
      } else {
        request.say("", new Call("delegate", "inner"), new Call("echo", "out"));
      }
    });
    TaskHandle<String> task =
        start((it, steps) ->
            ask(agent(steps).tools(new Tools(steps)).executeToolsConcurrently(), true));
    awaitSignalWait(task);
    task.signal(GO, "yes");

    assertEquals("in|yes|from the child|out", resultOf(task));
    assertEquals(List.of("in", "out"), log.stream().sorted().toList());
    assertEquals(4, provider.requests.size());
  }

  @Test
  void manyTasksShareAModelAndAProviderOfTools() throws Exception {
    serve(request -> {
      String question = request.body().at("/messages/0/content").asText();
      if (request.turn() == 0) {
        request.say("", new Call("echo", question), new Call("echo", "!"));
      } else {
        request.say(request.results());
      }
    });
    ToolProviderResult tools = new ToolProviderResult(ToolService.findTools(new Tools(null)));
    Kind<String, String> kind =
        handle((it, steps) -> {
          String answer =
              agent(steps)
                  .toolProvider(request -> tools)
                  .executeToolsConcurrently()
                  .build()
                  .chat(it);
          replay(steps);
          return answer;
        });
    List<TaskHandle<String>> tasks =
        IntStream.range(0, 8).mapToObj(i -> workflows.start(kind.task("q" + i))).toList();

    for (int i = 0; i < tasks.size(); i++) {
      assertEquals("q" + i + "|!", resultOf(tasks.get(i)));
    }
    assertEquals(16, log.size());
  }

  @Test
  void aHookForbidsAParallelToolBeforeItStarts() throws Exception {
    serveCalls(new Call("echo", "harmless"), new Call("echo", "forbidden"));
    Consumer<BeforeToolExecution> hook =
        it -> {
          if (it.request().arguments().contains("forbidden")) {
            throw new PermanentFailure("not allowed");
          }
        };

    assertFailsWith(
        "not allowed",
        start((it, steps) ->
            ask(
                agent(steps)
                    .tools(new Tools(steps))
                    .executeToolsConcurrently()
                    .beforeToolExecution(hook),
                false)));
    assertEquals(List.of(), log);
  }

  @Test
  void anImmediateToolReturnsItsObjectInAReplay() throws Exception {
    serveCalls(new Call("sell", "tea"));
    TaskHandle<String> task =
        start((it, steps) -> {
          Receipt receipt =
              DurableAgents.builder(Shop.class, steps)
                  .chatModel(model)
                  .tools(new Tools(steps))
                  .build()
                  .buy(it);
          replay(steps);
          return receipt.item();
        });

    assertEquals("tea", resultOf(task));
    assertEquals(List.of("tea"), log);
  }
}
