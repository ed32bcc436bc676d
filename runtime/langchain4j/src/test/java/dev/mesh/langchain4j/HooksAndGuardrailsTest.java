package dev.mesh.langchain4j;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.guardrail.OutputGuardrail;
import dev.langchain4j.guardrail.OutputGuardrailResult;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.observability.api.listener.AiServiceErrorListener;
import dev.mesh.langchain4j.ScriptedProvider.Call;
import dev.mesh.task.PermanentFailure;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("lane2")
class HooksAndGuardrailsTest extends AgentFixture {
  private final List<String> log = new CopyOnWriteArrayList<>();

  final class Tools {
    private final Steps steps;

    Tools(Steps steps) {
      this.steps = steps;
    }

    @Tool
    String pay(String input) {
      log.add(input);
      return input;
    }

    @Tool
    @HandlerCode
    String delegate(String input) {
      replay(steps);
      return agent(steps).build().chat(input);
    }
  }

  private record Censor(Steps steps, boolean reprompts) implements OutputGuardrail {
    @Override
    public OutputGuardrailResult validate(AiMessage message) {
      replay(steps);
      if (!message.text().contains("secret")) {
        return success();
      }
      return reprompts ? reprompt("secret", "again") : successWith("redacted");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theHookOfAStreamHoldsBackAParallelTool(boolean approves) throws Exception {
    serveCalls(new Call("pay", "small"), new Call("pay", "large"));
    TaskHandle<String> task =
        start((it, steps) -> {
          agent(steps).tools(new Tools(steps)).executeToolsConcurrently().build().stream(it)
              .beforeToolExecution(tool -> {
                if (tool.request().arguments().contains("large")) {
                  replay(steps);
                  if (!approves) {
                    throw new PermanentFailure("forbidden");
                  }
                  log.add("approved");
                }
              })
              .onError(error -> log.add(error.getMessage()))
              .start();
          return it;
        });
    resultOf(task);

    assertEquals(approves ? "approved" : "forbidden", log.get(0));
    assertEquals(approves ? 3 : 1, log.size(), log.toString());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void readersGetOnlyTheRedactedText(boolean streams) throws Exception {
    serve(request -> request.say("a secret"));
    TaskHandle<String> task =
        start((it, steps) -> {
          String answer = ask(agent(steps).outputGuardrails(new Censor(steps, false)), streams);
          replay(steps);
          return answer;
        });

    assertEquals("redacted", resultOf(task));
    assertEquals("redacted", task.stream().readToEnd());
  }

  @Test
  void aRepromptShowsNeitherItsWaitsNorItsDrafts() throws Exception {
    serve(request -> {
      switch (request.number()) {
        case 1, 3 -> request.say("a secret");
        case 2 -> request.say("another secret", new Call("delegate", "inner"));
        default -> request.say("good");
      }
    });
    TaskHandle<String> task =
        start((it, steps) -> {
          agent(steps)
              .tools(new Tools(steps))
              .chatMemory(MessageWindowChatMemory.withMaxMessages(20))
              .outputGuardrails(new Censor(steps, true))
              .registerListener((AiServiceErrorListener) event -> log.add(event.toString()))
              .build()
              .stream(it)
              .onError(error -> log.add(error.toString()))
              .start();
          return it;
        });
    resultOf(task);

    assertEquals("good", task.stream().readToEnd());
    assertEquals(List.of(), log);
  }
}
