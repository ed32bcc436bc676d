package dev.mesh.langchain4j;

import dev.langchain4j.service.tool.BeforeToolExecution;
import dev.mesh.langchain4j.provider.StreamCollector;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Steps;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One call of a service's method, which gives its steps their ids: {@code model~2.3} is the third
 * turn of the second call, and {@code tool.pay~2.3.1} is the first tool of that turn.
 */
final class AgentCall {
  interface Body {
    Object run() throws Throwable;
  }

  final Method method;

  /** Whether this call, or one around it, has output guardrails. */
  final boolean withholdsText;

  /** The tools that providers have offered. The first tool of a name counts. */
  final Map<String, Supplier<AgentTool>> provided = new HashMap<>();

  /** The actions for the end of the call. Each hears whether the call has succeeded. */
  final Queue<Consumer<Boolean>> atEnd = new ArrayDeque<>();

  final StreamedModel.Loop stream = new StreamedModel.Loop();

  /** The hook of the call's {@code TokenStream}. */
  Consumer<BeforeToolExecution> beforeTool = it -> {};

  /** The text that has passed the latest output guardrail. */
  Optional<String> guardedText = Optional.empty();

  /** The main flow, listener or undo that runs this call; null until {@link #run}. */
  Object scope;

  ToolCalls.Turn tools = new ToolCalls.Turn(List.of());
  boolean hasFailed;
  int turn;

  private final Steps steps;
  private final AgentRun run;
  private final String prefix;
  private final String id;
  private final boolean isInGuardedCall;

  /** Counts a call. A service without an id takes that of the call around it. */
  AgentCall(Steps steps, Optional<String> serviceId, Method method, boolean isGuarded) {
    this.steps = steps;
    this.method = method;
    this.run = AgentRun.of(steps);
    Optional<AgentCall> around = run.callAround(steps);
    this.prefix = serviceId.map(it -> it + "-").or(() -> around.map(it -> it.prefix)).orElse("");
    this.id = run.nextId("call", prefix);
    this.isInGuardedCall = around.filter(it -> it.withholdsText).isPresent();
    this.withholdsText = isGuarded || isInGuardedCall;
  }

  static AgentCall current(Steps steps) {
    return AgentRun.of(steps)
        .call
        .orElseThrow(() ->
            ExactBuilder.unsupported(
                "work that begins after its method has returned",
                "return a TokenStream or the value itself"));
  }

  /** Runs the method, or the start of its stream. */
  Object run(Body body) throws Throwable {
    Optional<AgentCall> outer = run.call;
    run.call = Optional.of(this);
    scope = AgentRun.scopeOf(steps);
    try {
      Object result = body.run();
      Escapes.checkRunGoesOn(steps);
      // A step after a failure would store that failure, and a retry could no longer heal it.
      if (!hasFailed && !isInGuardedCall) {
        guardedText.ifPresent(this::emitAnswer);
      }
      end(!hasFailed);
      return result;
    } catch (RuntimeException e) {
      end(false);
      Escapes.passOn(e, steps);
      throw e;
    } finally {
      run.call = outer;
    }
  }

  private void end(boolean hasSucceeded) {
    while (!atEnd.isEmpty()) {
      atEnd.remove().accept(hasSucceeded);
    }
  }

  private void emitAnswer(String text) {
    step(
        "answer",
        () -> {
          StreamCollector.emitInParts(text, steps.emitter());
          return new byte[0];
        });
  }

  String idOfTurn() {
    return id + "." + turn;
  }

  String idOfTool(int position) {
    return idOfTurn() + "." + position;
  }

  /** Runs a step with the retries of the kind. Steps of one name are counted within this call. */
  byte[] step(String name, Callable<byte[]> work) {
    return Escapes.await(
        steps.withId(run.nextId(name, id + ".")).start(Step.of(name, byte[].class, work)));
  }
}
