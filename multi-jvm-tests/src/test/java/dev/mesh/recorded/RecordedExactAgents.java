package dev.mesh.recorded;

import static dev.mesh.recorded.RecordedCalls.end;
import static dev.mesh.recorded.RecordedExactKinds.exact;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.agent.tool.ToolSpecification;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.rag.content.Content;
import dev.langchain4j.service.Result;
import dev.langchain4j.service.tool.ToolProvider;
import dev.langchain4j.service.tool.ToolProviderResult;
import dev.langchain4j.store.memory.chat.ChatMemoryStore;
import dev.langchain4j.store.memory.chat.InMemoryChatMemoryStore;
import dev.mesh.langchain4j.DurableAgents;
import dev.mesh.langchain4j.HandlerCode;
import dev.mesh.langchain4j.ToolOptions;
import dev.mesh.recorded.RecordedAgents.ScriptedModel;
import dev.mesh.recorded.RecordedWorkflows.Registry;
import dev.mesh.recorded.RecordedWorkflows.Witness;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The recorded workflows of the adapter for LangChain4j, with exact kinds. */
final class RecordedExactAgents {
  interface Assistant {
    Result<String> chat(String question);
  }

  @SuppressWarnings("DoNotCallSuggester") // one tool is meant to fail
  record Tools(Witness witness, Steps steps) {
    @Tool
    String pay() throws IOException {
      witness.work("pay");
      return "paid " + steps.idempotencyKey();
    }

    @Tool
    String check() throws IOException {
      throw new IOException("the bank is closed");
    }

    @Tool
    @HandlerCode
    String ask() throws Exception {
      steps.withId(DurableAgents.toolCallId(steps)).step("mail", () -> witness.work("mail"));
      return steps.signal(Signal.of("approved", String.class));
    }
  }

  private final Witness witness;

  RecordedExactAgents(Witness witness) {
    this.witness = witness;
  }

  void register(Registry registry) {
    registry.handle(exact("agent-exact"), this::support);
    registry.handle(exact("agent-exact-guests"), this::guests);
  }

  private String support(String unused, Steps steps) throws Exception {
    ToolOptions options =
        (call, step) ->
            call.name().equals("pay")
                ? step.undo(new RecordedExactKinds(witness).undo(steps, "pay"))
                : step;
    ChatMemoryStore sessions = DurableAgents.memoryStore(new InMemoryChatMemoryStore(), steps);
    Result<String> result =
        DurableAgents.builder(Assistant.class, steps)
            .chatModel(new ScriptedModel(witness, List.of("pay", "check", "ask")))
            .chatMemory(
                MessageWindowChatMemory.builder().maxMessages(20).chatMemoryStore(sessions).build())
            .tools(DurableAgents.withOptions(new Tools(witness, steps), steps, options))
            .build()
            .chat("Buy tea.");
    return end(steps, result.content(), result.tokenUsage().totalTokenCount());
  }

  /** Asks in another order in the second run, with a provider of tools and a retriever. */
  private String guests(String unused, Steps steps) throws Exception {
    ToolSpecification find = ToolSpecification.builder().name("find").build();
    List<String> seen = new ArrayList<>();
    for (String guest : RecordedNamesakes.guests(steps.attempt() > 1)) {
      ToolProvider provider =
          any ->
              ToolProviderResult.builder().add(find, (call, id) -> "the room of " + guest).build();
      seen.add(
          DurableAgents.builder(Assistant.class, steps, guest)
              .chatModel(new ScriptedModel(witness, List.of("find")))
              .toolProvider(
                  DurableAgents.providerWithOptions(
                      provider, steps, (call, step) -> step.atMostOnce()))
              .contentRetriever(query -> List.of(Content.from(guest + " likes tea")))
              .build()
              .chat("Greet the guest.")
              .content());
    }
    return end(steps, seen);
  }
}
