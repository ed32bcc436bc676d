package dev.mesh.langchain4j.release05;

import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.ChatRequestOptions;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.chat.listener.ChatModelListener;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.mesh.langchain4j.provider.ProviderClient;
import dev.mesh.langchain4j.provider.StreamCollector;
import dev.mesh.langchain4j.release05.calls.CallObserver;
import dev.mesh.langchain4j.release05.calls.Changes;
import dev.mesh.langchain4j.release05.calls.SettingHashes;
import dev.mesh.langchain4j.release05.calls.StepState;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Steps;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Makes each call of a model a step, which emits the text and stores the response. */
final class ModelSteps {
  private static final int RETRIES = 10;
  private static final Duration FIRST_PAUSE = Duration.ofMillis(500);
  private static final Duration LONGEST_PAUSE = Duration.ofMinutes(1);

  private interface Call {
    ChatResponse make(Consumer<String> readers) throws InterruptedException, ExecutionException;
  }

  private final Steps steps;
  private final CallObserver observer;
  private final ToolSteps tools;
  private final BooleanSupplier withholdsText;

  ModelSteps(Steps steps, CallObserver observer, ToolSteps tools, BooleanSupplier withholdsText) {
    this.steps = steps;
    this.observer = observer;
    this.tools = tools;
    this.withholdsText = withholdsText;
  }

  ChatResponse ask(ChatModel model, ChatRequest request, ChatRequestOptions options) {
    return step(
        request,
        model.listeners(),
        readers -> {
          ChatResponse response = model.chat(request, options);
          readers.accept(Objects.requireNonNullElse(response.aiMessage().text(), ""));
          return response;
        });
  }

  ChatResponse stream(StreamingChatModel model, ChatRequest request, ChatRequestOptions options) {
    return step(
        request,
        model.listeners(),
        readers -> StreamCollector.collect(model, request, options, readers));
  }

  private ChatResponse step(ChatRequest request, List<ChatModelListener> listeners, Call call) {
    boolean isWithheld = withholdsText.getAsBoolean();
    Optional<SettingHashes> setting = observer.beforeRequest(request, tools::objects);
    StepState state = observer.stateOfListeners(listeners);
    AtomicBoolean hasRun = new AtomicBoolean();
    Callable<byte[]> work =
        () -> {
          hasRun.set(true);
          Supplier<Optional<Changes>> changes = state.watch(true);
          ChatResponse response = tryOnce(call, isWithheld);
          return StoredForms.writeResponse(
              new StoredForms.Answer(response, setting.orElse(null), changes.get().orElse(null)),
              steps::warn);
        };
    Step<byte[]> step =
        StepWork.step("model", work)
            .retries(RETRIES)
            .backoff(FIRST_PAUSE, LONGEST_PAUSE)
            .finalFailure(); // a retry of the task would not wait as the provider asks
    StoredForms.Answer answer;
    try {
      answer = StoredForms.readResponse(StepWork.await(steps.start(step)));
    } catch (RuntimeException e) {
      throw ModelFailures.forCaller(e);
    }
    if (setting.isPresent() && answer.setting() != null) {
      observer.afterResponse(setting.get(), answer.setting());
    }
    if (answer.changes() != null && !hasRun.get()) {
      state.replay(answer.changes());
    }
    tools.expect(request, answer.response());
    return answer.response();
  }

  private ChatResponse tryOnce(Call call, boolean isWithheld) throws InterruptedException {
    Consumer<String> emitter = steps.emitter();
    ProviderClient.IN_STEP.set(it -> it);
    try {
      return call.make(
          isWithheld
              ? text -> emitter.accept("")
              : text -> StreamCollector.emitInParts(text, emitter));
    } catch (RuntimeException | ExecutionException e) {
      ControlFlow.passOn(e, steps);
      throw ModelFailures.forStep(e instanceof ExecutionException ? e.getCause() : e);
    } finally {
      ProviderClient.IN_STEP.remove();
    }
  }
}
