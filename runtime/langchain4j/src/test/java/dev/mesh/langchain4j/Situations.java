package dev.mesh.langchain4j;

import dev.langchain4j.agent.tool.ReturnBehavior;
import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.agent.tool.ToolSpecification;
import dev.langchain4j.data.document.Metadata;
import dev.langchain4j.data.image.Image;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.ImageContent;
import dev.langchain4j.data.message.PdfFileContent;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.data.segment.TextSegment;
import dev.langchain4j.guardrail.InputGuardrail;
import dev.langchain4j.guardrail.InputGuardrailRequest;
import dev.langchain4j.guardrail.InputGuardrailResult;
import dev.langchain4j.guardrail.OutputGuardrail;
import dev.langchain4j.guardrail.OutputGuardrailResult;
import dev.langchain4j.invocation.InvocationContext;
import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.model.moderation.Moderation;
import dev.langchain4j.model.moderation.ModerationModel;
import dev.langchain4j.model.output.Response;
import dev.langchain4j.rag.content.Content;
import dev.langchain4j.rag.content.ContentMetadata;
import dev.langchain4j.rag.content.retriever.ContentRetriever;
import dev.langchain4j.service.AiServices;
import dev.langchain4j.service.MemoryId;
import dev.langchain4j.service.Moderate;
import dev.langchain4j.service.Result;
import dev.langchain4j.service.TokenStream;
import dev.langchain4j.service.UserMessage;
import dev.langchain4j.service.V;
import dev.langchain4j.service.guardrail.OutputGuardrails;
import dev.langchain4j.service.memory.ChatMemoryAccess;
import dev.langchain4j.service.tool.ToolArgumentsErrorHandler;
import dev.langchain4j.service.tool.ToolErrorHandlerResult;
import dev.langchain4j.service.tool.ToolExecutionErrorHandler;
import dev.langchain4j.service.tool.ToolExecutor;
import dev.langchain4j.service.tool.ToolProvider;
import dev.langchain4j.service.tool.ToolProviderRequest;
import dev.langchain4j.service.tool.ToolProviderResult;
import dev.langchain4j.service.tool.search.ToolSearchRequest;
import dev.langchain4j.service.tool.search.ToolSearchResult;
import dev.langchain4j.service.tool.search.ToolSearchStrategy;
import dev.mesh.langchain4j.Stage.Scene;
import java.io.IOException;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Ordinary agents, after the topics of LangChain4j's examples. Each returns what its caller sees.
 */
final class Situations {
  interface Agent {
    String chat(String script);

    TokenStream stream(String script);

    Result<String> detailed(String script);

    Receipt receipt(String script);

    boolean judge(String script);

    String look(
        @UserMessage String script,
        @UserMessage List<ImageContent> images,
        @UserMessage PdfFileContent file);

    @UserMessage("say hello, {{name}}")
    String greet(@V("name") String name);

    @OutputGuardrails(NoDrafts.class)
    String guarded(String script);
  }

  interface Sessions extends ChatMemoryAccess {
    String chat(@MemoryId String user, @UserMessage String script);
  }

  interface Moderated {
    @Moderate
    String chat(String script);
  }

  record Receipt(String item, LocalDate day) {}

  public static final class NoDrafts implements OutputGuardrail {
    @Override
    public OutputGuardrailResult validate(AiMessage answer) {
      return answer.text().contains("draft") ? reprompt("a draft", "pay:again") : success();
    }
  }

  static final class Shop {
    private final Scene scene;
    private final List<String> cart = new ArrayList<>();

    Shop(Scene scene) {
      this.scene = scene;
    }

    @Tool
    String pay(String input) {
      return scene.effect("paid " + input);
    }

    @Tool
    void mail(String input) {
      scene.effect("mailed " + input);
    }

    @Tool
    int square(int input) {
      return input * input;
    }

    @Tool
    String fail(String input) throws IOException {
      throw new IOException(scene.effect("no luck with " + input));
    }

    @Tool(returnBehavior = ReturnBehavior.IMMEDIATE)
    Receipt bill(String input) {
      return new Receipt(scene.effect(input), LocalDate.of(2020, 2, 29));
    }

    @Tool(returnBehavior = ReturnBehavior.IMMEDIATE)
    Image draw(String input) {
      return Image.builder().base64Data(scene.effect(input)).mimeType("image/png").build();
    }

    @Tool
    @HandlerCode
    String add(String input) {
      if (cart.contains(input)) {
        throw new IllegalStateException("the cart has " + input);
      }
      cart.add(input);
      return "added " + input;
    }

    @Tool
    @HandlerCode
    String refund(String input) {
      scene.approve("refund " + input);
      return "refunded " + input;
    }

    @Tool
    @HandlerCode
    String expert(String input) {
      return ask(shop(scene).build(), input.equals("1"), "pay:expert;refund:" + input);
    }
  }

  static final Map<String, Function<Scene, Object>> ALL = new LinkedHashMap<>();

  static {
    bothModes("chat", "say hello", (scene, it) -> it.systemMessage("Be brief."));
    bothModes("tools", "pay:1,mail:2;square:3;pay:1", (scene, it) -> it);
    bothModes(
        "parallel tools",
        "refund:1,pay:1,fail:2,pay:1;mail:3",
        (scene, it) -> it.executeToolsConcurrently());
    bothModes("tool with state", "add:1;pay:2;add:1", (scene, it) -> it);
    bothModes("approval in a tool", "refund:1;refund:1", (scene, it) -> it);
    bothModes(
        "approval in a hook",
        "pay:1,pay:2",
        (scene, it) ->
            it.executeToolsConcurrently()
                .beforeToolExecution(event -> scene.approve(event.request().arguments())));
    bothModes("agent as a tool", "expert:0,expert:1,pay:2", (scene, it) -> it);
    bothModes(
        "error handler",
        "fail:1",
        (scene, it) ->
            it.toolExecutionErrorHandler(
                (e, details) -> ToolErrorHandlerResult.text(e + " in " + details.rawError())));
    bothModes(
        "fatal tool",
        "fail:1",
        (scene, it) -> it.toolExecutionErrorHandler(ToolExecutionErrorHandler.failInvocation()));
    bothModes("bad arguments", "square:x", (scene, it) -> it);
    bothModes(
        "forgiven arguments",
        "square:x;square:2",
        (scene, it) ->
            it.toolArgumentsErrorHandler(ToolArgumentsErrorHandler.sendExceptionMessageToLlm()));
    bothModes(
        "unknown tool",
        "fly:1,pay:2",
        (scene, it) ->
            it.hallucinatedToolNameStrategy(
                call -> ToolExecutionResultMessage.from(call, "unknown")));
    bothModes("too many turns", "pay:1;pay:2;pay:3", (scene, it) -> it.maxToolCallingRoundTrips(2));
    bothModes("refused request", "pay:1;status 400", (scene, it) -> it);
    bothModes(
        "MCP", "weather:Oslo;refund:1;weather:0", (scene, it) -> it.toolProvider(scene.mcp()));
    bothModes(
        "dynamic tools", "pay:1;echo:2;echo:3", (scene, it) -> it.toolProvider(dynamic(scene)));
    bothModes("tool in a map", "echo:1", (scene, it) -> it.tools(echo(scene)));
    bothModes(
        "search for tools",
        "search:pay;pay:1",
        (scene, it) -> it.toolSearchStrategy(search(scene)));
    bothModes("retriever", "pay:1", (scene, it) -> it.contentRetriever(retriever(scene)));
    bothModes(
        "output guardrail",
        "say a draft",
        (scene, it) -> it.outputGuardrails(List.of(new NoDrafts())));
    bothModes(
        "input guardrail",
        "say hello",
        (scene, it) ->
            it.inputGuardrails(
                List.of(
                    new InputGuardrail() {
                      @Override
                      public InputGuardrailResult validate(InputGuardrailRequest request) {
                        return shop(scene).build().judge("say true")
                            ? fatal("off topic")
                            : success();
                      }
                    })));
    ALL.put("template", scene -> shop(scene).build().greet("Ada"));
    ALL.put(
        "structured output",
        scene -> shop(scene).build().receipt("say {\"item\":\"lamp\",\"day\":\"2020-02-29\"}"));
    ALL.put("immediate result", scene -> shop(scene).build().receipt("bill:lamp"));
    ALL.put(
        "provided methods",
        scene ->
            scene
                .agent(Agent.class)
                .toolProvider(request -> new ToolProviderResult(AgentTool.findIn(new Shop(scene))))
                .build()
                .chat("add:1;refund:1;fail:2;add:1"));
    ALL.put(
        "files in",
        scene ->
            shop(scene)
                .build()
                .look(
                    "pay:1",
                    List.of(ImageContent.from("AAEC", "image/png")),
                    PdfFileContent.from("AAED", "application/pdf")));
    ALL.put(
        "file out",
        scene ->
            ((ImageContent)
                    shop(scene)
                        .build()
                        .detailed("draw:AAEC")
                        .toolExecutions()
                        .get(0)
                        .resultContents()
                        .get(0))
                .image()
                .base64Data());
    ALL.put("sources and usage", Situations::details);
    ALL.put("hand-off", Situations::handOff);
    ALL.put("sessions", Situations::sessions);
    ALL.put("moderation", Situations::moderation);
  }

  private Situations() {}

  private static void bothModes(
      String name,
      String script,
      BiFunction<Scene, AiServices<Agent>, AiServices<Agent>> settings) {
    ALL.put(name, scene -> ask(settings.apply(scene, shop(scene)).build(), false, script));
    ALL.put(
        name + ", streamed",
        scene -> ask(settings.apply(scene, shop(scene)).build(), true, script));
  }

  static AiServices<Agent> shop(Scene scene) {
    return scene.agent(Agent.class).tools(new Shop(scene));
  }

  static String ask(Agent agent, boolean streams, String script) {
    return streams ? LongConversation.join(agent.stream(script)) : agent.chat(script);
  }

  static ContentRetriever retriever(Scene scene) {
    return query ->
        List.of(
            Content.from(
                TextSegment.from(
                    scene.effect("about " + query.text()), new Metadata().put("page", 7L)),
                Map.of(ContentMetadata.SCORE, 0.5)));
  }

  private static Map<ToolSpecification, ToolExecutor> echo(Scene scene) {
    return Map.of(
        ToolSpecification.builder().name("echo").build(),
        (call, memory) -> scene.effect("mesh.message:" + call.arguments()));
  }

  private static ToolProvider dynamic(Scene scene) {
    return new ToolProvider() {
      @Override
      public ToolProviderResult provideTools(ToolProviderRequest request) {
        return request.messages().size() > 1 ? new ToolProviderResult(echo(scene)) : null;
      }

      @Override
      public boolean isDynamic() {
        return true;
      }
    };
  }

  private static ToolSearchStrategy search(Scene scene) {
    return new ToolSearchStrategy() {
      @Override
      public List<ToolSpecification> getToolSearchTools(InvocationContext context) {
        return List.of(ToolSpecification.builder().name("search").build());
      }

      @Override
      public ToolSearchResult search(ToolSearchRequest request) {
        return new ToolSearchResult(List.of("pay"), scene.effect("found"));
      }
    };
  }

  private static Object details(Scene scene) {
    Result<String> result =
        shop(scene).contentRetriever(retriever(scene)).build().detailed("square:3");
    return List.of(
        result.sources(),
        result.sources().get(0).textSegment().metadata().toMap().get("page").getClass(),
        result.tokenUsage().totalTokenCount(),
        result.finishReason(),
        result.toolExecutions().get(0).resultObject());
  }

  private static Object handOff(Scene scene) {
    ChatMemory memory = MessageWindowChatMemory.withMaxMessages(20);
    String desk =
        shop(scene).chatMemory(memory).systemMessage("Triage.").build().chat("say billing");
    return shop(scene).chatMemory(memory).systemMessage(desk).build().chat("refund:1")
        + memory.messages();
  }

  private static Object sessions(Scene scene) {
    Sessions agent =
        scene
            .agent(Sessions.class)
            .tools(new Shop(scene))
            .chatMemoryProvider(scene.sessions())
            .build();
    List<String> answers =
        Stream.of("ada", "bob", "ada").map(it -> agent.chat(it, "refund:" + it)).toList();
    agent.getChatMemory("bob").clear();
    return List.of(
        answers, scene.sessions().get("ada").messages(), scene.sessions().get("bob").messages());
  }

  static Moderated moderated(Scene scene, Moderation verdict) {
    return scene
        .agent(Moderated.class)
        .moderationModel(
            new ModerationModel() {
              @Override
              public Response<Moderation> moderate(List<ChatMessage> messages) {
                scene.effect("moderated " + messages);
                return Response.from(verdict);
              }
            })
        .build();
  }

  private static Object moderation(Scene scene) {
    return moderated(scene, Moderation.notFlagged()).chat("say hello");
  }
}
