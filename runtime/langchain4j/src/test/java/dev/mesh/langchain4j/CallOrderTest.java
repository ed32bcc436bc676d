package dev.mesh.langchain4j;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.langchain4j.agent.tool.Tool;
import dev.mesh.langchain4j.ScriptedProvider.Call;
import dev.mesh.task.TaskView;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replays the calls of a service in other orders. {@code -Dmesh.sim.seed=N} draws these. */
@Tag("lane2")
class CallOrderTest extends AgentFixture {
  private final List<String> paid = new CopyOnWriteArrayList<>();
  private final AtomicInteger runs = new AtomicInteger();

  final class Bank {
    @Tool
    String pay(String input) {
      paid.add(input);
      return input;
    }
  }

  /** The model pays the customer whom the first message names. */
  @BeforeEach
  void servePayments() throws IOException {
    serve(request -> {
      if (request.turn() == 0) {
        request.say("", new Call("pay", request.body().at("/messages/0/content").asText()));
      } else {
        request.say(request.results());
      }
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachCallFindsItsOwnSteps(boolean streams) throws Exception {
    Random random = new Random(Long.getLong("mesh.sim.seed", 1));
    List<String> all = List.of("ada", "bob", "eve", "joe", "kim");
    TaskHandle<String> task =
        start((it, steps) -> {
          List<String> customers = new ArrayList<>(all);
          Collections.shuffle(customers, random);
          LongConversation.Assistant agent = agent(steps).tools(new Bank()).build();
          Map<String, String> answers = new TreeMap<>();
          for (String who : customers) {
            answers.put(who, streams ? LongConversation.join(agent.stream(who)) : agent.chat(who));
          }
          replay(steps);
          return answers.values().toString();
        });

    assertEquals(all.toString(), resultOf(task));
    assertEquals(all, paid.stream().sorted().toList());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anUnfinishedLoopInAnotherOrderStops(boolean differsInPrompt) {
    TaskHandle<String> task =
        start((it, steps) -> {
          boolean isFirst = runs.incrementAndGet() == 1;
          for (String who : isFirst ? List.of("ada", "bob") : List.of("bob", "ada")) {
            if (differsInPrompt) {
              agent(steps).tools(new Bank()).systemMessage(who).build().chat(it);
            } else {
              agent(steps).tools(new Bank()).build().chat(who);
            }
            replay(steps);
          }
          return it;
        });

    await().atMost(Processes.TIMEOUT).until(() -> paid.size() > 1 || isStopped(task.view()));
    assertEquals(List.of("ada"), paid);
    task.cancel();
  }

  private static boolean isStopped(TaskView view) {
    return (view.error().orElse("") + view.why().orElse("")).contains("an earlier run");
  }

  @Test
  void aDeployMayChangeThePrompt() throws Exception {
    TaskHandle<String> task =
        start((it, steps) -> {
          String prompt = "prompt " + runs.incrementAndGet();
          String first = ask(agent(steps).tools(new Bank()).systemMessage(prompt), false);
          replay(steps);
          return first + ask(agent(steps).tools(new Bank()).systemMessage(prompt), false);
        });

    assertEquals("prompt 1prompt 2", resultOf(task));
  }
}
