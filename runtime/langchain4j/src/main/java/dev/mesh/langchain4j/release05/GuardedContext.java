package dev.mesh.langchain4j.release05;

import dev.langchain4j.guardrail.OutputGuardrailRequest;
import dev.langchain4j.guardrail.OutputGuardrailResult;
import dev.langchain4j.service.AiServiceContext;
import dev.langchain4j.service.guardrail.GuardrailService;
import dev.mesh.langchain4j.provider.StreamCollector;
import dev.mesh.langchain4j.release05.calls.Invocation;
import dev.mesh.workflow.Steps;
import java.lang.reflect.Method;
import java.util.stream.Stream;

/** The context of a service, which emits each answer after it has passed the output guardrails. */
final class GuardedContext extends AiServiceContext {
  private final Steps steps;

  GuardedContext(Class<?> service, Steps steps) {
    super(service);
    this.steps = steps;
  }

  /** Returns whether the text of the next response is kept from the task's readers. */
  boolean withholdsText() {
    // A TokenStreamAdapter may start its stream after the method has returned.
    return Invocation.current()
        .map(Invocation::withholdsText)
        .orElseGet(() ->
            Stream.of(aiServiceClass.getMethods())
                .anyMatch(guardrailService()::hasOutputGuardrails));
  }

  @Override
  public GuardrailService guardrailService() {
    GuardrailService guardrails = super.guardrailService();
    return ServiceProxy.of(
        GuardrailService.class, (proxy, method, args) -> call(guardrails, method, args));
  }

  private Object call(GuardrailService guardrails, Method method, Object[] args) throws Throwable {
    if (!method.getName().equals("executeGuardrails")
        || !(args[1] instanceof OutputGuardrailRequest request)) {
      return ServiceProxy.forward(guardrails, method, args);
    }
    OutputGuardrailResult result = guardrails.executeOutputGuardrails(args[0], request);
    Object response = result.response(request);
    if (result.isSuccess() && Invocation.current().filter(Invocation::isEnclosed).isEmpty()) {
      emit(
          result.hasRewrittenResult()
              ? result.successfulText()
              : request.responseFromLLM().aiMessage().text());
    }
    return response;
  }

  private void emit(String text) {
    StepWork.await(
        steps.start(
            StepWork.step(
                "answer",
                () -> {
                  StreamCollector.emitInParts(text == null ? "" : text, steps.emitter());
                  return new byte[0];
                })));
  }
}
