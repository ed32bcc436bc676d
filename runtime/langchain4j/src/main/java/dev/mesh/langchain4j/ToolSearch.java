package dev.mesh.langchain4j;

import dev.langchain4j.agent.tool.ToolSpecification;
import dev.langchain4j.invocation.InvocationContext;
import dev.langchain4j.service.tool.search.ToolSearchRequest;
import dev.langchain4j.service.tool.search.ToolSearchResult;
import dev.langchain4j.service.tool.search.ToolSearchStrategy;
import dev.mesh.workflow.Steps;
import java.util.List;

/** A search for tools that runs as a step, because it may ask a model. */
record ToolSearch(ToolSearchStrategy own, Steps steps) implements ToolSearchStrategy {
  private record Found(List<String> names, String text) {}

  @Override
  public List<ToolSpecification> getToolSearchTools(InvocationContext context) {
    return own.getToolSearchTools(context);
  }

  @Override
  public ToolSearchResult search(ToolSearchRequest request) {
    byte[] stored =
        AgentCall.current(steps)
            .step(
                "tools.search",
                () -> {
                  ToolSearchResult result = own.search(request);
                  return Forms.write(
                      new Found(result.foundToolNames(), result.toolResultMessageText()));
                });
    Found found = Forms.read(stored, Found.class);
    return new ToolSearchResult(found.names(), found.text());
  }
}
