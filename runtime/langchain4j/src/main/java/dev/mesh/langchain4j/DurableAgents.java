package dev.mesh.langchain4j;

import dev.langchain4j.http.client.HttpClientBuilder;
import dev.langchain4j.http.client.HttpClientBuilderLoader;
import dev.langchain4j.service.AiServices;
import dev.langchain4j.service.tool.AiServiceTool;
import dev.langchain4j.service.tool.ToolProvider;
import dev.langchain4j.store.memory.chat.ChatMemoryStore;
import dev.mesh.langchain4j.provider.ProviderClient;
import dev.mesh.langchain4j.release05.AgentBuilder;
import dev.mesh.task.failure.Refusals;
import dev.mesh.workflow.Steps;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Builds AI services in which each call of the model and each tool is a step.
 *
 * <pre>{@code
 * workflows.handle(Kind.workflow("support", String.class, String.class), (question, steps) ->
 *     DurableAgents.builder(Assistant.class, steps)
 *         .chatModel(model)
 *         .tools(new Orders())
 *         .build()
 *         .chat(question));
 * }</pre>
 */
public final class DurableAgents {
  private DurableAgents() {}

  /**
   * Takes the place of {@code AiServices.builder(service)} inside a handler. The service and its
   * chat memory belong to this run of the handler, while tasks may share models and tools.
   */
  public static <T> AiServices<T> builder(Class<T> service, Steps steps) {
    return builder(service, steps, Optional.empty());
  }

  /**
   * Builds the service for one item of a loop. In an exact kind, its steps carry this id, and so
   * are found in any order of the items.
   */
  public static <T> AiServices<T> builder(Class<T> service, Steps steps, String id) {
    return builder(service, steps, Optional.of(Objects.requireNonNull(id, "id")));
  }

  private static <T> AiServices<T> builder(Class<T> service, Steps steps, Optional<String> id) {
    return Objects.requireNonNull(steps, "steps").isExact()
        ? new ExactBuilder<>(service, steps, id)
        : AgentBuilder.of(service, steps, HandlerCode.class);
  }

  /**
   * Returns the {@code @Tool} methods of an object for the builder's {@code tools}, with options
   * for their steps. A tool with {@link HandlerCode} has no step, and so gets none. Only exact
   * kinds accept this call.
   */
  public static List<AiServiceTool> withOptions(Object tools, Steps steps, ToolOptions options) {
    requireExact(steps, "withOptions");
    Objects.requireNonNull(options, "options");
    return AgentTool.findIn(tools).stream()
        .map(it ->
            it.toBuilder()
                .toolExecutor(new AgentTool.WithOptions(it.toolExecutor(), options))
                .build())
        .toList();
  }

  /** Works like {@link #withOptions} for the tools of a provider, such as that of an MCP server. */
  public static ToolProvider providerWithOptions(
      ToolProvider provider, Steps steps, ToolOptions options) {
    requireExact(steps, "providerWithOptions");
    return new ProvidedTools.WithOptions(
        Objects.requireNonNull(provider, "provider"), Objects.requireNonNull(options, "options"));
  }

  /**
   * Returns the place of the present call of a tool, for {@link Steps#withId(String)}. Call this in
   * a tool with {@link HandlerCode}, or in a hook around a tool. Only exact kinds accept this call.
   */
  public static String toolCallId(Steps steps) {
    requireExact(steps, "toolCallId");
    return AgentRun.of(steps)
        .call
        .filter(it -> it.tools.position > 0 && !it.tools.isInSteps)
        .map(it -> it.idOfTool(it.tools.position))
        .orElseThrow(() ->
            Refusals.of(
                "toolCallId works only in a tool with @HandlerCode or in a hook around a tool; in a tool that is a step, call steps.idempotencyKey()"));
  }

  /**
   * Returns a store for this run's chat memories, which reads and writes a lasting store in steps.
   * The text of each memory id must be the same in every run. Only exact kinds accept this call.
   */
  public static ChatMemoryStore memoryStore(ChatMemoryStore store, Steps steps) {
    requireExact(steps, "memoryStore");
    return new SessionStore(Objects.requireNonNull(store, "store"), steps);
  }

  private static void requireExact(Steps steps, String method) {
    if (!steps.isExact()) {
      throw Refusals.of(
          "DurableAgents.%s needs an exact run; make the kind exact, and let steps.isExact() tell its older tasks apart"
              .formatted(method));
    }
  }

  /**
   * Returns a client for a model's {@code httpClientBuilder}. Inside a step, this client reads
   * {@code Retry-After}, leaves all retries to the step, aborts a request at a cancel, and keeps
   * credentials out of errors. Elsewhere it acts as LangChain4j's own client.
   */
  public static HttpClientBuilder httpClient() {
    return httpClient(HttpClientBuilderLoader.loadHttpClientBuilder());
  }

  /**
   * Works like {@link #httpClient()} around a client with your own proxy or TLS settings. That
   * client must implement {@code HttpClient.stream}, as the one of the JDK does.
   */
  public static HttpClientBuilder httpClient(HttpClientBuilder own) {
    return new ProviderClient.Builder(Objects.requireNonNull(own, "own"));
  }
}
