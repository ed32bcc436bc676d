package dev.mesh.langchain4j;

import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.langchain4j.invocation.InvocationContext;
import dev.langchain4j.service.tool.AiServiceTool;
import dev.langchain4j.service.tool.BeforeToolExecution;
import dev.langchain4j.service.tool.ToolExecutionResult;
import dev.mesh.task.steps.Pending;
import dev.mesh.workflow.Steps;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs the tools of one service. The framework stays on the handler's thread, and asks for one tool
 * after the other. For parallel tools, its first request runs the steps of the whole turn.
 */
final class ToolCalls {
  /** The requests of one response. Positions count from 1. */
  static final class Turn {
    private final List<ToolExecutionRequest> requests;
    private final Map<Integer, Supplier<ToolExecutionResult>> outcomes = new HashMap<>();
    int position;
    boolean isInSteps;

    Turn(List<ToolExecutionRequest> requests) {
      this.requests = requests;
    }
  }

  Consumer<BeforeToolExecution> beforeTool = it -> {};
  boolean isParallel;

  private final Steps steps;
  private final Map<String, AgentTool> fixed = new HashMap<>();

  ToolCalls(Steps steps) {
    this.steps = steps;
  }

  /** Adds a tool of the builder, and returns its stand-in. */
  AiServiceTool add(AiServiceTool tool) {
    fixed.put(tool.name(), new AgentTool(tool, AgentTool.NO_OPTIONS));
    return standIn(tool);
  }

  /** Returns the tool that the framework gets in place of this one. */
  AiServiceTool standIn(AiServiceTool tool) {
    return tool.toBuilder().toolExecutor(AgentTool.executorOf(this::execute)).build();
  }

  /** Hears of each request before the framework runs it, also of one for an unknown tool. */
  void before(BeforeToolExecution event) {
    AgentCall call = AgentCall.current(steps);
    Turn turn = call.tools;
    Consumer<BeforeToolExecution> hooks = beforeTool.andThen(call.beforeTool);
    turn.position++;
    if (!isParallel) {
      hooks.accept(event);
    } else if (turn.position == 1) {
      // A hook may forbid a tool, or wait for its approval, so all hooks come before all starts.
      for (ToolExecutionRequest request : turn.requests) {
        hooks.accept(
            BeforeToolExecution.builder()
                .request(request)
                .invocationContext(event.invocationContext())
                .build());
        turn.position++;
      }
      turn.position = 1;
      runSteps(call, turn.requests, event.invocationContext());
    }
  }

  private ToolExecutionResult execute(ToolExecutionRequest request, InvocationContext context) {
    AgentCall call = AgentCall.current(steps);
    AgentTool tool = find(call, request).orElseThrow();
    if (tool.isHandlerCode()) {
      ToolExecutionResult result = tool.executor.executeWithContext(request, context);
      Escapes.checkRunGoesOn(steps); // an executor may have turned a wait into a text
      return result;
    } else if (!isParallel) {
      runSteps(call, List.of(request), context);
    }
    return call.tools.outcomes.remove(call.tools.position).get();
  }

  /** Runs the steps of these requests, of which the first has the present position. */
  private void runSteps(
      AgentCall call, List<ToolExecutionRequest> requests, InvocationContext context) {
    List<Runnable> waits = new ArrayList<>();
    for (int i = 0; i < requests.size(); i++) {
      int position = call.tools.position + i;
      Optional<AgentTool> tool = find(call, requests.get(i)).filter(it -> !it.isHandlerCode());
      if (tool.isPresent()) {
        Pending<String> step =
            steps
                .withId(call.idOfTool(position))
                .start(tool.get().step(requests.get(i), context, steps));
        waits.add(() -> call.tools.outcomes.put(position, tool.get().await(step, steps)));
      }
    }
    call.tools.isInSteps = true;
    waits.forEach(Runnable::run);
    call.tools.isInSteps = false;
  }

  private Optional<AgentTool> find(AgentCall call, ToolExecutionRequest request) {
    return Optional.ofNullable(fixed.get(request.name()))
        .or(() -> Optional.ofNullable(call.provided.get(request.name())).map(Supplier::get));
  }
}
