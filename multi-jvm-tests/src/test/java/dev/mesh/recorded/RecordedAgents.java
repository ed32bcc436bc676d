package dev.mesh.recorded;

import static dev.mesh.recorded.RecordedCalls.end;
import static dev.mesh.recorded.RecordedCalls.kind;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.SystemMessage;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.invocation.InvocationParameters;
import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.output.TokenUsage;
import dev.langchain4j.service.Result;
import dev.langchain4j.service.UserMessage;
import dev.langchain4j.service.V;
import dev.mesh.langchain4j.DurableAgents;
import dev.mesh.langchain4j.HandlerCode;
import dev.mesh.recorded.RecordedWorkflows.Registry;
import dev.mesh.recorded.RecordedWorkflows.Witness;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** The recorded workflows of the adapter for LangChain4j. */
final class RecordedAgents {
  interface Assistant {
    Result<String> chat(@UserMessage String question, InvocationParameters parameters);

    @UserMessage("Greet {{guest}} with {{topics}}.")
    String greet(@V("guest") RecordedNamesakes.Guest guest, @V("topics") Set<String> topics);
  }

  /** Calls one tool after the other, and then answers with the question and all results. */
  record ScriptedModel(Witness witness, List<String> tools) implements ChatModel {
    @Override
    public ChatResponse doChat(ChatRequest request) {
      try {
        witness.work("model");
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      List<String> texts = new ArrayList<>();
      for (ChatMessage message : request.messages()) {
        if (message instanceof dev.langchain4j.data.message.UserMessage question) {
          texts.add(question.singleText());
        } else if (message instanceof ToolExecutionResultMessage result) {
          texts.add(result.text());
        }
      }
      AiMessage answer =
          tools.stream()
              .skip(texts.size() - 1L)
              .findFirst()
              .map(it ->
                  AiMessage.from(
                      ToolExecutionRequest.builder().id(it).name(it).arguments("{}").build()))
              .orElseGet(() -> AiMessage.from(texts.toString()));
      return ChatResponse.builder().aiMessage(answer).tokenUsage(new TokenUsage(3, 2)).build();
    }
  }

  @SuppressWarnings("DoNotCallSuggester") // some tools are meant to fail
  static final class Tools {
    private final transient Witness witness;
    private final Steps steps;
    private final ChatMemory memory;

    Tools(Witness witness, Steps steps, ChatMemory memory) {
      this.witness = witness;
      this.steps = steps;
      this.memory = memory;
    }

    @Tool
    String find() throws IOException {
      witness.work("find");
      return "42 euros";
    }

    @Tool
    @HandlerCode
    String refund() throws Exception {
      return steps.signal(Signal.of("approved", String.class));
    }

    @Tool
    String logIn(InvocationParameters parameters) {
      parameters.put("user", new UUID(0, 7));
      parameters.asMap().remove("guest");
      memory.add(SystemMessage.from("The user is Ada."));
      return "logged in";
    }

    @Tool
    String check() throws IOException {
      throw new IOException("the bank is closed");
    }

    @Tool
    @HandlerCode
    String pay() throws Exception {
      return steps.step("pay", String.class, this::check);
    }

    @Tool
    @HandlerCode
    String refuse() {
      throw new IllegalArgumentException("no such order");
    }

    @Tool
    @HandlerCode
    String connect() throws IOException {
      return check();
    }
  }

  private final Witness witness;

  RecordedAgents(Witness witness) {
    this.witness = witness;
  }

  void register(Registry registry) {
    registry.handle(kind("agent"), (_, steps) -> chat(steps, "find", "refund"));
    registry.handle(kind("agent-state"), (_, steps) -> chat(steps, "logIn"));
    registry.handle(kind("agent-failures"), (_, steps) -> chat(steps, "check", "pay", "refuse"));
    registry.handle(kind("agent-broken"), (_, steps) -> chat(steps, "connect"));
    registry.handle(kind("agent-questions"), this::questions);
  }

  private String chat(Steps steps, String... tools) throws Exception {
    ChatMemory memory = MessageWindowChatMemory.withMaxMessages(20);
    InvocationParameters parameters = InvocationParameters.from("guest", true);
    Result<String> result =
        DurableAgents.builder(Assistant.class, steps)
            .chatModel(new ScriptedModel(witness, List.of(tools)))
            .chatMemory(memory)
            .tools(new Tools(witness, steps, memory))
            .build()
            .chat("Refund my tea.", parameters);
    return end(
        steps,
        result.content(),
        result.tokenUsage().totalTokenCount(),
        parameters.asMap(),
        memory.messages().stream().map(ChatMessage::type).toList());
  }

  /** Asks in another order in the second run, with another time and another order of a set. */
  private String questions(String unused, Steps steps) throws Exception {
    Assistant assistant =
        DurableAgents.builder(Assistant.class, steps)
            .chatModel(new ScriptedModel(witness, List.of()))
            .build();
    List<String> names = RecordedNamesakes.guests(steps.attempt() > 1);
    List<String> seen = new ArrayList<>();
    for (String name : names) {
      var guest = new RecordedNamesakes.Guest(name, Instant.ofEpochSecond(steps.attempt()));
      seen.add(assistant.greet(guest, new LinkedHashSet<>(names)));
    }
    return end(steps, names, seen);
  }
}
