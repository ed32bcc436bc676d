package dev.mesh.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.TasksException;
import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AgentTest {
  private final Workflows workflows = WorkflowKit.replayingEveryStep().workflows();
  private final Calls calls = new Calls();

  @Test
  void repeatsOnlyFailedCallsAndShowsNoTextTwice() {
    calls.failOnce("think 2");
    calls.failOnce("search k2");
    TaskHandle<String> answer = askAModelThatAnswersInTurn(3);
    assertEquals("found by k2", answer.result());
    assertEquals("1;2;3;", answer.stream().readToEnd());
    calls.assertMade(
        "think 1", "search k1", "think 2", "think 2", "search k2", "search k2", "think 3");
  }

  @Test
  void givesUpAfterTwentyTurns() {
    assertThrows(TasksException.class, askAModelThatAnswersInTurn(21)::result);
    assertEquals(20, calls.made.stream().filter(it -> it.startsWith("think")).count());
  }

  private TaskHandle<String> askAModelThatAnswersInTurn(int lastTurn) {
    Agent.Model model =
        (chat, onText) -> {
          int turn = chat.size() / 2 + 1;
          onText.accept(turn + ";");
          calls.make("think " + turn);
          Optional<String> call = turn < lastTurn ? Optional.of("search") : Optional.empty();
          return new Agent.Message("assistant", chat.get(chat.size() - 1).text(), call);
        };
    Agent.Tools tools =
        (key, call) -> {
          calls.make(call + " " + calls.nameOf(key));
          return "found by " + calls.nameOf(key);
        };
    Agent.register(workflows, model, tools);
    return workflows.start(Agent.ASK.task("Why?").id("q"));
  }
}
