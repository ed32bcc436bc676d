package dev.mesh.langchain4j;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.service.AiServices;
import dev.mesh.langchain4j.Stage.Scene;
import dev.mesh.testkit.workflow.CrashingKit;
import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares agents with and without the mesh: their answers, exceptions, requests and effects.
 * {@code -Dmesh.sim.seeds=N} draws more agents, and {@code -Dmesh.sim.seed=N} repeats one.
 */
@Tag("lane2")
class ParityTest extends StageFixture {
  private static final Set<String> THROWING =
      Set.of("fatal tool", "bad arguments", "too many turns", "refused request", "input guardrail");
  private static final List<String> TOOLS =
      List.of("pay", "mail", "square", "fail", "refund", "expert", "weather");

  static Set<String> situations() {
    return Situations.ALL.keySet();
  }

  static LongStream seeds() {
    Long one = Long.getLong("mesh.sim.seed");
    return one == null
        ? LongStream.rangeClosed(1, Long.getLong("mesh.sim.seeds", 8))
        : LongStream.of(one);
  }

  @ParameterizedTest
  @MethodSource("situations")
  void anAgentActsAsWithoutTheMesh(String name) throws Exception {
    Function<Scene, Object> agent = Situations.ALL.get(name);
    stage.takeEffects();
    String expected = outcomeOf(() -> agent.apply(stage.bare()));
    List<String> effects = stage.takeEffects();
    assertEquals(
        THROWING.contains(name.replace(", streamed", "")), expected.startsWith("throws"), expected);

    WorkflowKit.bothWays(kit -> {
      TaskHandle<String> task =
          start(
              kit,
              (any, steps) -> {
                String outcome = outcomeOf(() -> agent.apply(stage.in(steps)));
                steps.sleep(Duration.ofDays(1));
                return outcome;
              });
      assertEquals(expected, task.result());
      assertEquals(0, stage.repeats);
      assertEquals(effects, stage.takeEffects());
      assertEquals(List.of(), task.view().warnings());
    });
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aDrawnAgentSurvivesCrashes(long seed) {
    stage.takeEffects();
    String expected = converse(stage.bare(), seed);
    List<ChatMessage> session = stage.store.getMessages("default");
    List<String> effects = stage.takeEffects();
    CrashingKit crashing = new CrashingKit();
    Kind<String, String> kind = KIND.retries(30);
    Random random = new Random(-seed);
    Set<Integer> points = random.ints(4, 0, effects.size()).boxed().collect(Collectors.toSet());
    AtomicInteger count = new AtomicInteger();
    stage.afterEffect =
        () -> {
          if (points.contains(count.getAndIncrement())) {
            crashing.killWorker();
          }
        };
    crashing.kit.workflows().handle(kind, (any, steps) -> converse(stage.in(steps), seed));
    TaskHandle<String> task = crashing.kit.workflows().start(kind.task(""));

    assertEquals(expected, task.result());
    assertTrue(stage.repeats > 0, "no crash has cut off a step");
    assertEquals(session, stage.store.getMessages("default"));
    assertEquals(effects, stage.takeEffects());
    assertEquals(List.of(), task.view().warnings());
  }

  private static String converse(Scene scene, long seed) {
    Random random = new Random(seed * 7_919);
    AiServices<Situations.Agent> builder = Situations.shop(scene).toolProvider(scene.mcp());
    List<Runnable> features =
        List.of(
            builder::executeToolsConcurrently,
            () -> builder.systemMessage("Be brief."),
            () -> builder.contentRetriever(Situations.retriever(scene)),
            () -> builder.outputGuardrails(List.of(new Situations.NoDrafts())),
            () ->
                builder.chatMemoryProvider(
                    random.nextBoolean()
                        ? scene.sessions()
                        : id -> MessageWindowChatMemory.withMaxMessages(30)));
    features.stream().filter(any -> random.nextInt(3) > 0).forEach(Runnable::run);
    Situations.Agent agent = builder.build();
    List<String> outcomes = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      String script =
          drawTurn(random)
              + ";"
              + drawTurn(random)
              + pick(List.of("", ";add:1", ";say a draft", ";status 400"), random);
      outcomes.add(outcomeOf(() -> Situations.ask(agent, random.nextBoolean(), script)));
      outcomes.add(
          outcomeOf(() -> pick(List.copyOf(Situations.ALL.values()), random).apply(scene)));
    }
    return outcomes + agent.chat("say goodbye");
  }

  private static String drawTurn(Random random) {
    return Stream.generate(() -> pick(TOOLS, random) + ":" + random.nextInt(3))
        .limit(1 + random.nextInt(3))
        .collect(Collectors.joining(","));
  }

  private static <T> T pick(List<T> items, Random random) {
    return items.get(random.nextInt(items.size()));
  }
}
