package dev.mesh.langchain4j;

import dev.langchain4j.http.client.HttpClientBuilder;
import dev.langchain4j.http.client.HttpClientBuilderLoader;
import dev.langchain4j.service.AiServices;
import dev.mesh.workflow.Steps;
import java.util.Objects;

/**
 * Builds AI services in which each call of the model and each tool is a step.
 *
 * <pre>{@code
 * workflows.handle(support, (question, steps) ->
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
    return new AgentBuilder<>(service, Objects.requireNonNull(steps, "steps"));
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
