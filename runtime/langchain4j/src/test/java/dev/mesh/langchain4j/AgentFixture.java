package dev.mesh.langchain4j;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.service.AiServices;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.protocols.MeshException;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Gives each test a worker in this JVM and a provider. */
abstract class AgentFixture {
  private static final AtomicInteger KINDS = new AtomicInteger();

  Workflows workflows;
  ScriptedProvider provider;
  ChatModel model;
  StreamingChatModel streaming;

  @BeforeEach
  void connect() throws IOException {
    workflows = RemoteWorkflows.at(Processes.peer());
  }

  @AfterEach
  void disconnect() {
    workflows.close();
    if (provider != null) {
      provider.close();
    }
  }

  void serve(ScriptedProvider.Script script) throws IOException {
    provider = new ScriptedProvider(script);
    model = ScriptedProvider.blocking(provider.url());
    streaming = ScriptedProvider.streaming(provider.url());
  }

  /** Serves a model that makes these calls, and then repeats their results. */
  void serveCalls(ScriptedProvider.Call... calls) throws IOException {
    serve(request -> {
      if (request.turn() == 0) {
        request.say("", calls);
      } else {
        request.say(request.results());
      }
    });
  }

  Kind<String, String> handle(Handler<String, String> handler) {
    Kind<String, String> kind =
        Kind.of("agent-" + KINDS.incrementAndGet(), String.class, String.class);
    workflows.handle(kind, handler);
    return kind;
  }

  TaskHandle<String> start(Handler<String, String> handler) {
    return workflows.start(handle(handler).task("hello"));
  }

  AiServices<LongConversation.Assistant> agent(Steps steps) {
    return DurableAgents.builder(LongConversation.Assistant.class, steps)
        .chatModel(model)
        .streamingChatModel(streaming);
  }

  static String ask(AiServices<LongConversation.Assistant> agent, boolean streams) {
    LongConversation.Assistant assistant = agent.build();
    return streams ? LongConversation.join(assistant.stream("hello")) : assistant.chat("hello");
  }

  static String resultOf(TaskHandle<String> task) throws TimeoutException {
    return task.result(Processes.TIMEOUT);
  }

  static void assertFailsWith(String words, TaskHandle<String> task) {
    String message = assertThrows(MeshException.class, () -> resultOf(task)).getMessage();
    assertTrue(message.contains(words), message);
  }

  static void assertWarnsOf(String words, TaskHandle<String> task) {
    String warnings = task.view().warnings().toString();
    assertTrue(warnings.contains(words), warnings);
  }

  /** Ends the run, so that all calls before are replayed. */
  static void replay(Steps steps) {
    steps.sleep(Duration.ofMillis(200));
  }
}
