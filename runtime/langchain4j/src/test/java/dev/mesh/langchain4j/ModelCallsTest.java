package dev.mesh.langchain4j;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.langchain4j.data.image.Image;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.exception.InvalidRequestException;
import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.service.Result;
import dev.mesh.langchain4j.release05.FrozenParts;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TaskStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("lane2")
class ModelCallsTest extends AgentFixture {
  record Person(String name, int age) {}

  interface Extractor {
    Result<Person> extract(String text);

    CompletableFuture<String> later(String text);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void waitsAsRetryAfterAsks(boolean streams) throws Exception {
    List<Long> nanos = new CopyOnWriteArrayList<>();
    serve(request -> {
      nanos.add(System.nanoTime());
      if (request.number() == 1) {
        request.status(429, "slow down", Map.of("Retry-After", "2"));
      } else {
        request.say("done");
      }
    });

    assertEquals("done", resultOf(start((it, steps) -> ask(agent(steps), streams))));
    assertEquals(2, nanos.size());
    assertTrue(nanos.get(1) - nanos.get(0) > 1_900_000_000L, nanos.toString());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void neverRetriesABadRequestNorShowsTheKey(boolean streams) throws Exception {
    serve(request -> request.status(400, "bad " + ScriptedProvider.KEY, Map.of()));

    assertFailsWith("answers 400: bad ***", start((it, steps) -> ask(agent(steps), streams)));
    assertEquals(1, provider.requests.size());
  }

  @Test
  void aHandlerCatchesTheFrameworksOwnException() throws Exception {
    serve(request -> request.status(400, "bad", Map.of()));
    TaskHandle<String> task =
        start((it, steps) -> {
          try {
            return ask(agent(steps), false);
          } catch (InvalidRequestException e) {
            replay(steps);
            return "fallback";
          }
        });

    assertEquals("fallback", resultOf(task));
  }

  @Test
  void onlyTheStepRetriesAndOnlyTenTimes() throws Exception {
    serve(request ->
        request.status(503, "down", Map.of("Retry-After", "Thu, 1 Jan 2015 00:00:00 GMT")));

    assertFailsWith("answers 503", start((it, steps) -> ask(agent(steps), false)));
    assertEquals(11, provider.requests.size());
  }

  @Test
  void retriesAStreamThatEndsEarlyAndWithdrawsItsText() throws Exception {
    serve(request -> {
      if (request.number() == 1) {
        request.begin("half");
      } else {
        request.say("whole");
      }
    });
    TaskHandle<String> task =
        start((it, steps) ->
            DurableAgents.builder(LongConversation.Assistant.class, steps)
                .streamingChatModel(streaming)
                .build()
                .chat(it));

    assertEquals("whole", resultOf(task));
    assertEquals("whole", task.stream().readToEnd());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCancelAbortsTheRequest(boolean streams) throws Exception {
    CompletableFuture<ScriptedProvider.Request> open = new CompletableFuture<>();
    serve(request -> {
      request.begin("live");
      open.complete(request);
      new CountDownLatch(1).await();
    });
    TaskHandle<String> task = start((it, steps) -> ask(agent(steps), streams));
    ScriptedProvider.Request request = open.get();
    if (streams) {
      await().atMost(Processes.TIMEOUT).until(() -> textSoFar(task).equals("live"));
    }
    task.cancel();

    await()
        .atMost(scaledSeconds(30))
        .untilAsserted(() -> assertThrows(IOException.class, () -> request.write("\n")));
    assertEquals(1, provider.requests.size());
  }

  private static String textSoFar(TaskHandle<String> task) {
    TaskStream stream = task.stream();
    stream.next(Duration.ZERO);
    return stream.text();
  }

  @Test
  void replaysStructuredOutputWithItsResponse() throws Exception {
    serve(request -> request.say("{\"name\":\"Ada\",\"age\":36}"));
    List<ChatResponse> seen = new CopyOnWriteArrayList<>();
    TaskHandle<String> task =
        start((it, steps) -> {
          Result<Person> result =
              DurableAgents.builder(Extractor.class, steps).chatModel(model).build().extract(it);
          seen.add(result.finalResponse());
          replay(steps);
          return result.content() + " " + result.tokenUsage().totalTokenCount();
        });

    assertEquals("Person[name=Ada, age=36] 7", resultOf(task));
    assertEquals(List.of(seen.get(0), seen.get(0)), seen);
    assertEquals("thought 0", seen.get(0).aiMessage().thinking());
    assertEquals(1, provider.requests.size());
  }

  @Test
  void keepsTheClassesOfAttributes() {
    Image image = Image.builder().base64Data("AAEC").mimeType("image/png").build();
    Map<String, Object> attributes =
        Map.of(
            "at",
            Instant.ofEpochSecond(7, 123_456_789),
            "count",
            7L,
            AiMessage.GENERATED_IMAGES_KEY,
            List.of(image));
    AiMessage message = AiMessage.builder().text("").attributes(attributes).build();
    AiMessage signed = AiMessage.builder().attributes(Map.of("bytes", new byte[] {0, -1})).build();

    assertEquals(message, stored(message));
    assertEquals(
        ByteBuffer.wrap(new byte[] {0, -1}),
        ByteBuffer.wrap(stored(signed).attribute("bytes", byte[].class)));
  }

  /** Passes a message through the stored forms of both adapters. */
  private static AiMessage stored(AiMessage message) {
    ChatResponse response = ChatResponse.builder().aiMessage(FrozenParts.stored(message)).build();
    return Forms.readResponse(Forms.writeResponse(response)).aiMessage();
  }

  @Test
  void refusesAMemoryThatOutlivesTheRun() throws Exception {
    serve(request -> request.say("done"));
    ChatMemory shared = MessageWindowChatMemory.withMaxMessages(10);
    TaskHandle<String> task =
        start((it, steps) -> {
          String answer = ask(agent(steps).chatMemoryProvider(id -> shared), false);
          replay(steps);
          return answer;
        });

    assertFailsWith("create it inside the handler", task);
  }

  @Test
  void refusesWhatCannotBeDurable() throws Exception {
    serve(request -> request.say("done"));

    assertFailsWith(
        "a retriever",
        start((it, steps) -> ask(agent(steps).contentRetriever(query -> List.of()), false)));
    assertFailsWith(
        "returns a future",
        start((it, steps) ->
            DurableAgents.builder(Extractor.class, steps)
                .chatModel(model)
                .build()
                .later(it)
                .join()));
    assertEquals(List.of(), provider.requests);
  }

  @Test
  void theModelStillWorksOutsideAHandler() throws Exception {
    serve(request -> request.status(400, "bad", Map.of()));

    assertThrows(InvalidRequestException.class, () -> model.chat("hello"));
  }
}
