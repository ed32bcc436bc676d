package dev.mesh.langchain4j;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.agent.tool.ToolMemoryId;
import dev.langchain4j.data.message.SystemMessage;
import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.model.chat.listener.ChatModelListener;
import dev.langchain4j.model.chat.listener.ChatModelResponseContext;
import dev.langchain4j.observability.api.listener.AiServiceResponseReceivedListener;
import dev.langchain4j.service.MemoryId;
import dev.langchain4j.service.UserMessage;
import dev.langchain4j.service.tool.ToolErrorHandlerResult;
import dev.langchain4j.service.tool.ToolExecutionErrorHandler;
import dev.mesh.langchain4j.ScriptedProvider.Call;
import dev.mesh.workflow.TaskHandle;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("lane2")
class ToolStateTest extends AgentFixture {
  private static final ThreadLocal<String> ACCOUNT = new ThreadLocal<>();

  record Box<T>(T content) {}

  static final class Desk {
    final ObjectMapper mapper = new ObjectMapper();
    final ObjectNode order = mapper.createObjectNode();
    final Box<List<Box<Map<String, Box<int[]>>>>> deep =
        new Box<>(List.of(new Box<>(Map.of("a", new Box<>(new int[1])))));
    final ChatMemory memory = MessageWindowChatMemory.withMaxMessages(20);

    @Tool
    String act(String input) {
      switch (input) {
        case "json" -> order.put("count", 5);
        case "deep" -> deep.content().get(0).content().get("a").content()[0]++;
        case "local" -> ACCOUNT.set(input);
        case "note" -> memory.add(SystemMessage.from("vegan"));
        case "indent" -> mapper.enable(SerializationFeature.INDENT_OUTPUT);
        default -> {
          order.put(input, true);
          throw new IllegalStateException(input);
        }
      }
      return input;
    }
  }

  @ParameterizedTest
  @CsvSource({"json,Desk.order", "deep,Desk.deep", "local,ACCOUNT", "throw,Desk.order"})
  void aLostChangeFailsTheTask(String input, String path) throws Exception {
    serveCalls(new Call("act", input));

    assertFailsWith(
        path,
        start((it, steps) -> {
          steps.carry(ACCOUNT);
          String answer;
          try {
            answer =
                ask(
                    agent(steps)
                        .tools(new Desk())
                        .toolExecutionErrorHandler(ToolExecutionErrorHandler.failInvocation()),
                    false);
          } catch (IllegalStateException e) {
            answer = "caught";
          }
          replay(steps);
          return answer;
        }));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplayRestoresANoteAndWarnsOfALibrarysObject(boolean isParallel) throws Exception {
    serveCalls(new Call("act", "note"), new Call("act", "indent"));
    TaskHandle<String> task =
        start((it, steps) -> {
          Desk desk = new Desk();
          var agent = agent(steps).tools(desk).chatMemory(desk.memory);
          ask(isParallel ? agent.executeToolsConcurrently() : agent, false);
          replay(steps);
          List<?> messages = desk.memory.messages();
          return Collections.frequency(messages, SystemMessage.from("vegan"))
              + " of "
              + messages.size();
        });

    assertEquals("1 of 6", resultOf(task));
    assertWarnsOf("Desk.mapper", task);
  }

  static final class Session {
    int total;

    @Override
    public String toString() {
      return "session";
    }
  }

  interface Chat {
    String chat(@MemoryId Session session, @UserMessage String question);
  }

  static final class Till {
    @Tool
    String add(@ToolMemoryId Session session, String input) {
      return input + session.total++;
    }
  }

  @Test
  void aMemoryIdIsStateToo() throws Exception {
    serveCalls(new Call("add", "tea"));

    assertFailsWith(
        "the memory id",
        start((it, steps) -> {
          DurableAgents.builder(Chat.class, steps)
              .chatModel(model)
              .chatMemoryProvider(id -> MessageWindowChatMemory.withMaxMessages(9))
              .tools(new Till())
              .build()
              .chat(new Session(), it);
          replay(steps);
          return it;
        }));
  }

  record Meter(AtomicInteger responses) implements ChatModelListener {
    @Override
    public void onResponse(ChatModelResponseContext context) {
      responses.incrementAndGet();
    }
  }

  private TaskHandle<String> startWithMeter(Supplier<AtomicInteger> counter) {
    return start((it, steps) -> {
      Meter meter = new Meter(counter.get());
      ask(agent(steps).chatModel(ScriptedProvider.blocking(provider.url(), meter)), false);
      replay(steps);
      return meter.responses().toString();
    });
  }

  @Test
  void aListenerOfTheModelMayCountOnlyInSharedObjects() throws Exception {
    serve(request -> request.say("hi"));
    AtomicInteger shared = new AtomicInteger();

    assertEquals("1", resultOf(startWithMeter(() -> shared)));
    assertFailsWith("AiServiceResponseReceivedListener", startWithMeter(AtomicInteger::new));
  }

  @Test
  void aListenerOfTheServiceCountsInEachRun() throws Exception {
    serveCalls(new Call("act", "indent"));
    TaskHandle<String> task =
        start((it, steps) -> {
          AtomicInteger responses = new AtomicInteger();
          AiServiceResponseReceivedListener meter = event -> responses.incrementAndGet();
          ask(agent(steps).tools(new Desk()).registerListener(meter), false);
          replay(steps);
          return responses.toString();
        });

    assertEquals("2", resultOf(task));
  }

  @Test
  void aHandlersWarningStandsOnceAfterTheEnd() throws Exception {
    TaskHandle<String> task =
        start((it, steps) -> {
          steps.warn("outside");
          steps.step("warn", () -> steps.warn("inside"));
          replay(steps);
          return it;
        });
    resultOf(task);

    assertEquals(List.of("outside", "inside"), task.view().warnings());
  }

  @Test
  void aCounterInAnErrorHandlerIsStateToo() throws Exception {
    serveCalls(new Call("act", "throw"));
    Desk shared = new Desk();

    assertFailsWith(
        "afterToolExecution",
        start((it, steps) -> {
          AtomicInteger count = new AtomicInteger();
          ToolExecutionErrorHandler counting =
              (error, context) -> ToolErrorHandlerResult.text("" + count.incrementAndGet());
          ask(agent(steps).tools(shared).toolExecutionErrorHandler(counting), false);
          replay(steps);
          return it;
        }));
  }

  @Test
  void theTaskWarnsOfACarriedVariableThatNoFieldLeadsTo() throws Exception {
    TaskHandle<String> task =
        start((it, steps) -> {
          steps.carry(ACCOUNT);
          steps.step("use", () -> ACCOUNT.set(it));
          return it;
        });
    resultOf(task);

    assertWarnsOf("carried ThreadLocal", task);
  }
}
