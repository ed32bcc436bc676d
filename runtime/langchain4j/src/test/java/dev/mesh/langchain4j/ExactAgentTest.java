package dev.mesh.langchain4j;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.model.chat.ChatModel;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.langchain4j.ScriptedProvider.Call;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs agents of an exact kind at a worker that lacks both packages {@code release05}. */
@Tag("lane2")
class ExactAgentTest extends AgentFixture {

  private static final Kind<String, String> KIND =
      Kind.of("exact-agent", String.class, String.class).exact().retries(0);

  record Account(String name, Steps steps, CyclicBarrier bothPay) {
    @Tool
    String pay(String input) throws Exception {
      bothPay.await(1, TimeUnit.MINUTES);
      return name + " pays " + input;
    }

    @Tool
    @HandlerCode
    String mail(String input) throws Exception {
      return steps
          .withId(name)
          .step(
              "mail",
              String.class,
              () -> {
                throw new IOException("no address");
              });
    }
  }

  static Workflows startWorker(String peer, String provider) {
    ChatModel model = ScriptedProvider.blocking(provider);
    AtomicInteger runs = new AtomicInteger();
    Workflows worker = RemoteWorkflows.at(peer);
    worker.handle(
        KIND,
        (question, steps) -> {
          Map<String, String> answers = new TreeMap<>();
          for (String name :
              runs.incrementAndGet() == 1 ? List.of("ada", "bob") : List.of("bob", "ada")) {
            answers.put(
                name,
                DurableAgents.builder(LongConversation.Assistant.class, steps, name)
                    .chatModel(model)
                    .chatMemory(MessageWindowChatMemory.withMaxMessages(10))
                    .tools(new Account(name, steps, new CyclicBarrier(2)))
                    .executeToolsConcurrently()
                    .build()
                    .chat(question));
          }
          replay(steps);
          return answers.get("ada");
        });
    return worker;
  }

  private static URLClassLoader withoutRelease05() throws IOException {
    List<URL> path = new ArrayList<>();
    for (String it : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      path.add(new File(it).toURI().toURL());
    }
    return new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
      @Override
      protected Class<?> findClass(String name) throws ClassNotFoundException {
        if (name.contains(".release05.")) {
          throw new ClassNotFoundException(name);
        }
        return super.findClass(name);
      }
    };
  }

  @Test
  void eachAgentOfALoopFindsItsStepsByIdTurnAndPosition() throws Exception {
    serveCalls(new Call("pay", "1"), new Call("pay", "2"), new Call("mail", "3"));
    TaskHandle<String> task = workflows.start(KIND.task("hello"));
    ClassLoader own = Thread.currentThread().getContextClassLoader();
    try (URLClassLoader loader = withoutRelease05()) {
      Thread.currentThread().setContextClassLoader(loader);
      Method start =
          loader
              .loadClass(getClass().getName())
              .getDeclaredMethod("startWorker", String.class, String.class);
      start.setAccessible(true);
      AutoCloseable worker = (AutoCloseable) start.invoke(null, Processes.peer(), provider.url());
      try (worker) {
        String answer = resultOf(task);
        assertTrue(answer.matches("ada pays 1.*ada pays 2.*no address"), answer);
      }
    } finally {
      Thread.currentThread().setContextClassLoader(own);
    }

    List<String> names = Processes.historyOf(task).stream().map(TaskHistory.Entry::name).toList();
    assertTrue(
        names.containsAll(List.of("model~ada-1.1", "tool.pay~ada-1.1.2", "model~bob-1.2")),
        names::toString);
    assertEquals(List.of(), task.view().warnings());
  }
}
