package dev.mesh.langchain4j.calls;

import dev.langchain4j.invocation.InvocationContext;
import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.model.chat.listener.ChatModelListener;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.service.tool.ToolExecutor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The observer of an exact run, which looks into no object of the application. */
public final class Unwatched implements CallObserver, StepState {

  @Override
  public void onMemory(ChatMemory memory) {}

  @Override
  public Optional<Object> objectOf(ToolExecutor executor) {
    return Optional.empty();
  }

  @Override
  public Optional<SettingHashes> beforeRequest(
      ChatRequest request, Supplier<Map<String, Object>> tools) {
    return Optional.empty();
  }

  @Override
  public void afterResponse(SettingHashes own, SettingHashes stored) {}

  @Override
  public StepState stateOfListeners(List<ChatModelListener> listeners) {
    return this;
  }

  @Override
  public StepState stateOfTool(
      String tool,
      ToolExecutor executor,
      List<Object> errorHandlers,
      Optional<ChatMemory> memory,
      InvocationContext context,
      boolean isParallel) {
    return this;
  }

  @Override
  public boolean isSame(Object result, Object read) {
    return true; // the first run gets the stored copy, too
  }

  @Override
  public Supplier<Optional<Changes>> watch(boolean isAlone) {
    return Optional::empty;
  }

  @Override
  public void replay(Changes changes) {}

  @Override
  public void checkVariables() {}
}
