package dev.mesh.langchain4j;

import static dev.mesh.langchain4j.Situations.ask;
import static dev.mesh.langchain4j.Situations.shop;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.data.message.SystemMessage;
import dev.langchain4j.exception.AuthenticationException;
import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.model.moderation.Moderation;
import dev.langchain4j.observability.api.listener.AiServiceErrorListener;
import dev.langchain4j.service.AiServices;
import dev.langchain4j.service.tool.ToolErrorHandlerResult;
import dev.mesh.langchain4j.Situations.Agent;
import dev.mesh.langchain4j.Situations.Shop;
import dev.mesh.protocols.MeshException;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.testkit.workflow.CrashingKit;
import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the guarantees that an exact kind adds to an agent. */
@Tag("lane2")
class DurabilityTest extends StageFixture {
  private WorkflowKit kit;

  interface Later {
    CompletableFuture<String> chat(String script);
  }

  record Mistakes(List<String> cart, Steps steps) {
    @Tool
    void add(String input) {
      cart.add(input);
    }

    @Tool
    @HandlerCode
    String show(String input) {
      return cart.toString();
    }

    @Tool
    void nap(String input) {
      steps.sleep(Duration.ofDays(1));
    }
  }

  @BeforeEach
  void createKit() {
    kit = WorkflowKit.create();
  }

  private AiServices<Agent> withOptions(Steps steps, ToolOptions options) {
    return stage
        .in(steps)
        .agent(Agent.class)
        .tools(DurableAgents.withOptions(new Shop(stage.in(steps)), steps, options));
  }

  private static void assertHas(String words, Object text) {
    assertTrue(text.toString().contains(words), text::toString);
  }

  @Test
  void aRewordedPromptStopsNoTaskWithASession() {
    Function<String, Handler<String, String>> release =
        word ->
            (any, steps) ->
                shop(stage.in(steps))
                    .chatMemoryProvider(stage.in(steps).sessions())
                    .systemMessage(word)
                    .build()
                    .chat("pay:1;refund:2\n" + word);
    TaskHandle<String> task = start(kit, release.apply("Sumarize"));
    stage.store.updateMessages("default", List.of(SystemMessage.from("Sumarize")));
    kit.runFor(Duration.ofHours(1));
    kit.workflows().handle(KIND, release.apply("Summarize"));

    assertEquals("paid 1|refunded 2", task.result());
    assertEquals(7, stage.store.getMessages("default").size());
    assertEquals(0, stage.repeats);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCancelPassesTheFrameworkAndUndoesTheTools(boolean streams) {
    List<String> seen = new ArrayList<>();
    TaskHandle<String> task =
        start(
            kit,
            (any, steps) -> {
              ToolOptions undo =
                  (call, step) ->
                      step.undo(was ->
                          steps
                              .withId(was.key())
                              .step("back", () -> seen.add(was.result().orElseThrow())));
              return ask(
                  withOptions(steps, undo)
                      .toolProvider(
                          DurableAgents.providerWithOptions(stage.in(steps).mcp(), steps, undo))
                      .toolExecutionErrorHandler(
                          (e, details) -> ToolErrorHandlerResult.text("" + seen.add(e.toString())))
                      .build(),
                  streams,
                  "pay:1;weather:Oslo;refund:2");
            });
    kit.runFor(Duration.ofHours(1));
    task.cancel();
    kit.runUntilIdle();

    assertEquals(List.of("rain in Oslo", "paid 1"), seen);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theHandlerHearsOfAnUnknownOutcome(boolean streams) {
    CrashingKit crashing = new CrashingKit();
    TaskHandle<String> task =
        start(
            crashing.kit,
            (any, steps) ->
                outcomeOf(() ->
                    ask(
                        withOptions(steps, (call, step) -> step.atMostOnce()).build(),
                        streams,
                        "pay:1")));
    AtomicInteger effects = new AtomicInteger();
    stage.afterEffect =
        () -> {
          if (effects.incrementAndGet() == 2) {
            crashing.killWorker();
          }
        };

    assertHas("throws " + OutcomeUnknown.class.getName(), task.result());
    assertEquals(2, effects.get());
  }

  @Test
  void theRetriesOfAToolJudgeItsOwnException() {
    ToolOptions options =
        (call, step) ->
            call.arguments().contains("1")
                ? step.retries(2)
                : step.retries(5).doNotRetry(IOException.class);
    TaskHandle<String> task =
        start(kit, (any, steps) -> withOptions(steps, options).build().chat("fail:1,fail:2"));

    assertEquals("no luck with 1|no luck with 2", task.result());
    assertEquals(2, stage.repeats);
  }

  @ParameterizedTest
  @CsvSource({"401,Authentication,0,0", "429,RateLimit,10,10", "503,InternalServer,10,0"})
  void aProvidersErrorKeepsItsClassAndLosesTheKey(int status, String type, int retries, int hours) {
    for (boolean streams : List.of(false, true)) {
      Instant before = kit.now();
      TaskHandle<String> task =
          start(
              kit,
              (any, steps) -> {
                String outcome =
                    outcomeOf(
                        () -> ask(shop(stage.in(steps)).build(), streams, "status " + status));
                steps.sleep(Duration.ofSeconds(1));
                return outcome;
              });

      assertHas(type + "Exception: not for ***", task.result());
      assertEquals(retries, stage.repeats);
      assertEquals(hours, Duration.between(before, kit.now()).toHours());
      assertFalse(Processes.textOf(Processes.historyOf(task)).contains(ScriptedProvider.KEY));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRetryByHandGoesOnFromTheFailedTurn(boolean streams) {
    TaskHandle<String> task =
        start(
            kit,
            (any, steps) ->
                ask(
                    shop(stage.in(steps)).chatMemoryProvider(stage.in(steps).sessions()).build(),
                    streams,
                    "pay:1"));
    AtomicInteger effects = new AtomicInteger();
    stage.afterEffect =
        () -> {
          if (effects.incrementAndGet() == 3) {
            throw new AuthenticationException("an old key");
          }
        };
    assertHas("an old key", assertThrows(RuntimeException.class, task::result));
    kit.retry(task.id());

    assertEquals("paid 1", task.result());
    assertEquals(4, effects.get());
    assertEquals(4, stage.store.getMessages("default").size());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWaitIsNoErrorForListeners(boolean streams) {
    List<Throwable> errors = new ArrayList<>();
    AiServiceErrorListener listener = it -> errors.add(it.error());

    assertEquals(
        "refunded 1",
        start(
                kit,
                (any, steps) ->
                    ask(
                        shop(stage.in(steps)).registerListeners(listener).build(),
                        streams,
                        "refund:1"))
            .result());
    assertEquals(List.of(), errors);
  }

  @Test
  void readersGetNoDraftsAndNoFlaggedAnswers() throws Exception {
    TaskHandle<String> task =
        start(
            kit,
            (any, steps) -> {
              shop(stage.in(steps)).build().guarded("expert:0;say a draft");
              shop(stage.in(steps))
                  .outputGuardrails(List.of(new Situations.NoDrafts()))
                  .build()
                  .stream("say a draft")
                  .ignoreErrors()
                  .start();
              return outcomeOf(() ->
                  Situations.moderated(stage.in(steps), Moderation.flagged("rude"))
                      .chat("say rude"));
            });

    assertHas("ModerationException", task.result());
    assertEquals("paid again".repeat(2), task.stream().readToEnd());
  }

  @Test
  void agentsRunInParallelAsChildren() {
    Kind<String, String> expert = Kind.of("expert", String.class, String.class).exact();
    kit.workflows().handle(expert, (script, steps) -> shop(stage.in(steps)).build().chat(script));
    Instant before = kit.now();
    TaskHandle<String> task =
        start(
            kit,
            (any, steps) ->
                steps
                    .all(
                        Stream.of("a", "b")
                            .map(it -> steps.start(it, expert.task("refund:" + it)))
                            .toList())
                    .toString());

    assertEquals("[refunded a, refunded b]", task.result());
    assertEquals(1, Duration.between(before, kit.now()).toDays());
  }

  @Test
  void theKitFindsAToolThatChangesMemory() {
    TaskHandle<String> task =
        start(
            kit,
            (any, steps) ->
                stage
                    .in(steps)
                    .agent(Agent.class)
                    .tools(new Mistakes(new ArrayList<>(), steps))
                    .build()
                    .chat("add:lamp;show:all"));

    assertHas(
        "the input 'prompt' of 'model~1.3'", assertThrows(AssertionError.class, task::result));
  }

  @Test
  void theKitFindsAChatMemoryThatOutlivesItsRun() {
    ChatMemory shared = MessageWindowChatMemory.withMaxMessages(10);
    TaskHandle<String> task =
        start(
            kit,
            (any, steps) -> shop(stage.in(steps)).chatMemory(shared).build().chat("say hello"));

    assertHas(
        "the input 'prompt' of 'model~1.1'", assertThrows(AssertionError.class, task::result));
  }

  @Test
  void eachRefusalNamesItsRemedy() {
    Map<String, Handler<String, String>> mistakes =
        Map.of(
            "as children",
                (any, steps) -> stage.in(steps).agent(Later.class).build().chat("say hello").join(),
            "idempotencyKey", (any, steps) -> DurableAgents.toolCallId(steps),
            "an undo",
                (any, steps) ->
                    shop(stage.in(steps)).compensateOnToolErrors(true).build().chat("say hello"),
            "'nap' @HandlerCode",
                (any, steps) ->
                    stage
                        .in(steps)
                        .agent(Agent.class)
                        .tools(new Mistakes(List.of(), steps))
                        .build()
                        .chat("nap:1"));
    mistakes.forEach((remedy, handler) -> {
      TaskHandle<String> task = start(kit, handler);
      assertHas(
          remedy, List.of(assertThrows(MeshException.class, task::result), task.view().warnings()));
    });
  }

  @Test
  void otherKindsAreToldToBecomeExact() {
    Kind<String, String> old = Kind.of("old", String.class, String.class);
    kit.workflows()
        .handle(old, (name, steps) -> Situations.ALL.get(name).apply(stage.in(steps)).toString());

    for (String name : List.of("retriever", "sessions", "moderation", "search for tools")) {
      assertHas(
          "make the kind exact",
          assertThrows(MeshException.class, kit.workflows().start(old.task(name))::result));
    }
  }
}
