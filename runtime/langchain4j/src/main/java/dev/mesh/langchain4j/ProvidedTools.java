package dev.mesh.langchain4j;

import com.fasterxml.jackson.databind.JsonNode;
import dev.langchain4j.agent.tool.ReturnBehavior;
import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.langchain4j.agent.tool.ToolSpecification;
import dev.langchain4j.exception.ToolExecutionException;
import dev.langchain4j.invocation.InvocationContext;
import dev.langchain4j.service.tool.AiServiceTool;
import dev.langchain4j.service.tool.ToolExecutionResult;
import dev.langchain4j.service.tool.ToolExecutor;
import dev.langchain4j.service.tool.ToolProvider;
import dev.langchain4j.service.tool.ToolProviderRequest;
import dev.langchain4j.service.tool.ToolProviderResult;
import dev.mesh.task.failure.Refusals;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.workflow.Steps;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A provider, such as that of an MCP server, whose list of tools is a step. A history cannot hold
 * executors, so a later run asks the provider again when it needs one.
 */
record ProvidedTools(WithOptions given, ToolCalls calls, Steps steps) implements ToolProvider {

  /** Carries options to the builder, which takes them off again. */
  record WithOptions(ToolProvider own, ToolOptions options) implements ToolProvider {
    @Override
    public ToolProviderResult provideTools(ToolProviderRequest request) {
      throw Refusals.of(
          "the tools of a provider would run without their options; give it to DurableAgents.builder as it is");
    }
  }

  private record Offer(
      JsonNode specification,
      Map<String, Object> metadata,
      ReturnBehavior behavior,
      boolean isNeededInReplay) {
    static Offer of(AiServiceTool tool) {
      ToolSpecification it = tool.toolSpecification();
      return new Offer(
          Forms.tree(it.toBuilder().metadata(Map.of()).build().toJson()),
          Attributes.pack(it.metadata()),
          tool.returnBehavior(),
          AgentTool.isNeededInReplay(tool));
    }

    AiServiceTool toTool(ToolExecutor executor) {
      return AiServiceTool.builder()
          .toolSpecification(
              ToolSpecification.fromJson(specification.toString()).toBuilder()
                  .metadata(Attributes.unpack(metadata))
                  .build())
          .returnBehavior(behavior)
          .toolExecutor(executor)
          .build();
    }
  }

  static ToolProvider around(ToolProvider provider, ToolCalls calls, Steps steps) {
    return new ProvidedTools(
        provider instanceof WithOptions it ? it : new WithOptions(provider, AgentTool.NO_OPTIONS),
        calls,
        steps);
  }

  @Override
  public ToolProviderResult provideTools(ToolProviderRequest request) {
    AgentCall call = AgentCall.current(steps);
    Listing live = new Listing(request);
    // A dynamic provider is asked in each turn, and only its new tools count.
    byte[] stored =
        call.step(
            "tools",
            () ->
                Forms.write(
                    live.tools().stream()
                        .filter(it -> !isDynamic() || !call.provided.containsKey(it.name()))
                        .map(Offer::of)
                        .toList()));
    List<AiServiceTool> tools = new ArrayList<>();
    for (Offer offer : Forms.read(stored, Offer[].class)) {
      AiServiceTool tool = offer.toTool(AgentTool.executorOf(live::execute));
      call.provided.putIfAbsent(
          tool.name(),
          () ->
              new AgentTool(
                  offer.isNeededInReplay() ? live.require(tool.name()) : tool, given.options()));
      tools.add(calls.standIn(tool));
    }
    return new ToolProviderResult(tools);
  }

  @Override
  public boolean isDynamic() {
    return given.own().isDynamic();
  }

  /** The provider's answer to one request, which is fetched at its first use. Thread-safe. */
  private final class Listing {
    private final ToolProviderRequest request;
    private Optional<List<AiServiceTool>> tools = Optional.empty();

    Listing(ToolProviderRequest request) {
      this.request = request;
    }

    synchronized List<AiServiceTool> tools() {
      if (tools.isEmpty()) {
        ToolProviderResult result = given.own().provideTools(request);
        tools = Optional.of(result == null ? List.of() : result.aiServiceTools());
      }
      return tools.get();
    }

    private synchronized AiServiceTool find(String name) {
      for (AiServiceTool tool : tools()) {
        if (tool.name().equals(name)) {
          return tool;
        }
      }
      tools = Optional.empty(); // the server may be back for the next try
      throw new ToolExecutionException("the tool '%s' is no longer offered".formatted(name));
    }

    ToolExecutionResult execute(ToolExecutionRequest call, InvocationContext context) {
      return find(call.name()).toolExecutor().executeWithContext(call, context);
    }

    /** Finds a tool outside steps, where the model must not hear of a failure. */
    AiServiceTool require(String name) {
      try {
        return find(name);
      } catch (RuntimeException e) {
        throw new WrongVersion(
            "a replay needs the tool '%s' from its provider: %s; offer it again, and retry this task"
                .formatted(name, e));
      }
    }
  }
}
