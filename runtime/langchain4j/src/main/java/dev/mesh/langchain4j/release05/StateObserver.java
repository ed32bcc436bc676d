package dev.mesh.langchain4j.release05;

import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.invocation.InvocationContext;
import dev.langchain4j.invocation.InvocationParameters;
import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.model.chat.listener.ChatModelListener;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.service.tool.DefaultToolExecutor;
import dev.langchain4j.service.tool.ToolExecutor;
import dev.mesh.langchain4j.release05.calls.CallObserver;
import dev.mesh.langchain4j.release05.calls.Invocation;
import dev.mesh.langchain4j.release05.calls.SettingHashes;
import dev.mesh.langchain4j.release05.calls.StepState;
import dev.mesh.task.PermanentFailure;
import dev.mesh.workflow.Steps;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Chooses the objects that {@link ToolState} and {@link Setting} look into. */
final class StateObserver implements CallObserver {
  private final Steps steps;
  private final UnaryOperator<RuntimeException> forHandler;

  /**
   * Makes the observer of one service.
   *
   * @param forHandler marks a failure that must reach the handler, past the model
   */
  public StateObserver(Steps steps, UnaryOperator<RuntimeException> forHandler) {
    this.steps = steps;
    this.forHandler = forHandler;
  }

  @Override
  public void onMemory(ChatMemory memory) {
    MemoryEdits.watch(memory);
  }

  /** Returns the setting of a call in its first turn. */
  @Override
  public Optional<SettingHashes> beforeRequest(
      ChatRequest request, Supplier<Map<String, Object>> tools) {
    List<ChatMessage> messages = request.messages();
    if (messages.get(messages.size() - 1) instanceof ToolExecutionResultMessage) {
      return Optional.empty();
    }
    Map<String, Object> roots = new TreeMap<>(tools.get());
    Invocation.current().ifPresent(it -> roots.putAll(rootsOf(it)));
    SettingHashes setting = Setting.of(request, roots);
    swaps().checkUnclaimed(setting);
    return Optional.of(setting);
  }

  @Override
  public void afterResponse(SettingHashes own, SettingHashes stored) {
    swaps().claim(own, stored, steps);
  }

  private Swaps swaps() {
    return Swaps.of(steps, Invocation.current().map(Invocation::question).orElse(""));
  }

  /** Returns the objects that a call brings to its tools, by names that each run repeats. */
  private static Map<String, Object> rootsOf(Invocation call) {
    Map<String, Object> roots = new HashMap<>(call.provided());
    roots.put("the arguments", ownArguments(call));
    for (Object argument : call.arguments()) {
      if (argument instanceof InvocationParameters given) {
        given.asMap().forEach((name, it) -> roots.put("the parameter " + name, it));
      }
    }
    return roots;
  }

  /** Returns the arguments without the {@code InvocationParameters}. */
  private static List<Object> ownArguments(Invocation call) {
    return call.arguments().stream().filter(it -> !(it instanceof InvocationParameters)).toList();
  }

  /** Takes all that a tool's code starts from, apart from static fields. */
  @Override
  public StepState stateOfTool(
      String tool,
      ToolExecutor executor,
      List<Object> errorHandlers,
      Optional<ChatMemory> memory,
      InvocationContext context,
      boolean isParallel) {
    Map<String, Object> roots = new HashMap<>();
    // The name of a lambda's class differs between processes.
    objectOf(executor)
        .ifPresent(it -> roots.put(it.getClass().getSimpleName().replaceAll("\\$.*", ""), it));
    roots.put(ToolState.ERROR_HANDLER, errorHandlers);
    memory.ifPresent(it -> roots.put("the chat memory", it));
    Optional.ofNullable(context.chatMemoryId()).ifPresent(it -> roots.put("the memory id", it));
    Invocation.current().ifPresent(it -> roots.put("the arguments", ownArguments(it)));
    return new ToolState(
        "the tool '%s'".formatted(tool),
        "give the tool @HandlerCode and put its effects into steps",
        roots,
        context.invocationParameters() == null
            ? new HashMap<>()
            : context.invocationParameters().asMap(),
        steps,
        forHandler,
        isParallel);
  }

  /** Takes the listeners of a model. They count as parallel, because any thread may call them. */
  @Override
  public StepState stateOfListeners(List<ChatModelListener> listeners) {
    return new ToolState(
        "a ChatModelListener",
        "sum the usage from Result.tokenUsage() or in an AiServiceResponseReceivedListener, which each replay calls",
        Map.of("the listeners", new ArrayList<>(listeners)),
        new HashMap<>(),
        steps,
        forHandler,
        true);
  }

  @Override
  public Optional<Object> objectOf(ToolExecutor executor) {
    try {
      return executor instanceof DefaultToolExecutor
          ? Contents.read(DefaultToolExecutor.class.getDeclaredField("object"), executor)
          : Optional.of(executor);
    } catch (NoSuchFieldException e) {
      throw new PermanentFailure(
          "a durable agent cannot have this release of LangChain4j; use the one of the manual, or make the kind exact");
    }
  }

  @Override
  public boolean isSame(Object result, Object read) {
    return Question.hashOf(result).equals(Question.hashOf(read));
  }
}
