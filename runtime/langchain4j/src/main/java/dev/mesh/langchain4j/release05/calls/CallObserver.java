package dev.mesh.langchain4j.release05.calls;

import dev.langchain4j.invocation.InvocationContext;
import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.model.chat.listener.ChatModelListener;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.service.tool.ToolExecutor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Watches the model and the tools of one service in one run. It may warn, or end the attempt by
 * throwing.
 */
public interface CallObserver {
  /** Sees a chat memory that each replay fills again. */
  void onMemory(ChatMemory memory);

  /** Returns the application's object behind a tool, if that object is watched. */
  Optional<Object> objectOf(ToolExecutor executor);

  /**
   * Sees a request before its step starts, and returns what to store with the response.
   *
   * @param tools gives the objects of the service's own tools, by tool
   */
  Optional<SettingHashes> beforeRequest(ChatRequest request, Supplier<Map<String, Object>> tools);

  /** Sees the setting of a request, and the one that was stored with its response. */
  void afterResponse(SettingHashes own, SettingHashes stored);

  StepState stateOfListeners(List<ChatModelListener> listeners);

  StepState stateOfTool(
      String tool,
      ToolExecutor executor,
      List<Object> errorHandlers,
      Optional<ChatMemory> memory,
      InvocationContext context,
      boolean isParallel);

  /** Returns whether the result of a tool has come back from its JSON as it was. */
  boolean isSame(Object result, Object read);
}
