package dev.mesh.langchain4j;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.guardrail.OutputGuardrail;
import dev.langchain4j.guardrail.OutputGuardrailResult;
import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.service.AiServices;
import dev.mesh.langchain4j.LongConversation.Assistant;
import dev.mesh.testkit.workflow.UpgradedKit;
import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A listener is no part of the agent's call that it pauses. */
@Tag("lane2")
class ListenersTest extends StageFixture {
  private static final Signal<String> ASK = Signal.of("ask", String.class);
  private static final Signal<String> GO = Signal.of("go", String.class);

  record Approval(Steps steps) {
    @Tool
    @HandlerCode
    String approve(String input) throws Exception {
      return steps.signal(GO);
    }
  }

  private record Lenient() implements OutputGuardrail {
    @Override
    public OutputGuardrailResult validate(AiMessage message) {
      return success();
    }
  }

  private AiServices<Assistant> agent(Steps steps, boolean isGuarded) {
    AiServices<Assistant> agent = stage.in(steps).agent(Assistant.class);
    return isGuarded ? agent.outputGuardrails(new Lenient()) : agent;
  }

  private String awaitApproval(Steps steps) {
    return agent(steps, true).tools(new Approval(steps)).build().chat("approve:1");
  }

  private TaskHandle<String> startWithSideAgent(WorkflowKit kit, boolean isGuarded) {
    TaskHandle<String> task =
        start(
            kit,
            (none, steps) -> {
              steps.listen(ASK, it -> agent(steps, isGuarded).build().chat("say " + it));
              return awaitApproval(steps);
            });
    kit.runUntilIdle();
    task.signal(ASK, "aside");
    kit.runUntilIdle();
    return task;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void readersGetTheAnswerOfAListener(boolean isGuarded) {
    TaskHandle<String> task = startWithSideAgent(WorkflowKit.create(), isGuarded);
    task.signal(GO, "yes");

    String answer = task.result();
    assertEquals("aside" + answer, task.stream().readToEnd());
  }

  @Test
  void aTaskFromLevel4KeepsItsSteps() {
    UpgradedKit mesh = new UpgradedKit();
    TaskHandle<String> task = startWithSideAgent(mesh.kit, true);
    mesh.upgrade();
    task.signal(ASK, "later");
    mesh.kit.runUntilIdle();
    task.signal(GO, "yes");

    String answer = task.result();
    assertEquals(answer, task.stream().readToEnd());
  }

  @Test
  void aListenerSavesItsSessionAtOnce() {
    WorkflowKit kit = WorkflowKit.create();
    TaskHandle<String> task =
        start(
            kit,
            (none, steps) -> {
              ChatMemory notes = stage.in(steps).sessions().get("notes");
              steps.listen(ASK, it -> notes.add(UserMessage.from(it)));
              return awaitApproval(steps);
            });
    kit.runUntilIdle();
    task.signal(ASK, "aside");
    kit.runUntilIdle();

    assertEquals(List.of(UserMessage.from("aside")), stage.store.getMessages("notes"));
  }
}
