package dev.mesh.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that what a client sends comes back: in one round trip, and unchanged. */
class RoundTripsTest extends RouteTest {
  private static final String NUMBERS =
      "[99999999999999.99,1e400,1.10,-0.0,123456789012345678901234567890]";

  @Test
  void answersASubmissionWithItsResult() throws Exception {
    HttpResponse<String> ended =
        send("POST", "/v1/tasks?wait=5s", "{\"kind\":\"echo\",\"payload\":\"hi\"}");
    assertEquals(200, ended.statusCode());
    assertEquals("hi", json(ended).path("result").asText());

    HttpResponse<String> open = send("POST", "/v1/tasks?wait=1ms", "{\"kind\":\"nobody\"}");
    assertEquals(202, open.statusCode());
    assertEquals("queued", json(open).path("status").asText());
  }

  @Test
  void namesTheAcceptedTaskWhenThePeerStopsDuringTheWait() throws Exception {
    try (RawClient client = new RawClient(peer.port())) {
      client.post("/v1/tasks?wait=5s", "{\"id\":\"t\",\"kind\":\"nobody\"}");
      Awaitility.await().until(() -> get("/v1/tasks/t").statusCode() == 200);
      peer.close();
      RawClient.Answer answer = client.read();
      assertEquals(202, answer.status());
      assertEquals("t", answer.json().path("id").asText());
    }
  }

  @Test
  void explainsTwoTasksOnOneLine() throws Exception {
    String body = send("POST", "/v1/tasks", "{\"kind\":\"echo\"}{\"kind\":\"echo\"}").body();
    assertTrue(body.contains("--data-binary"), body);
  }

  @Test
  void answersEachLineWhileTheRequestIsOpen() throws Exception {
    try (RawClient client = new RawClient(peer.port())) {
      client.head(
          "POST /v1/tasks?wait=5s",
          "Content-Type: application/x-ndjson",
          "Transfer-Encoding: chunked");
      assertEquals(200, client.readHead().status());
      for (String payload : new String[] {"a", "b"}) {
        client.chunk("{\"kind\":\"echo\",").chunk("\"payload\":\"%s\"}\n".formatted(payload));
        assertEquals(payload, parse(client.readChunk()).path("result").asText());
      }
      assertEquals("", client.chunk("").readChunk());
      assertEquals(200, client.head("GET /v1/health").read().status());
    }
  }

  @Test
  void keepsTheNumbersOfAPayload() throws Exception {
    JsonNode task =
        json(
            send(
                "POST",
                "/v1/tasks?wait=5s",
                "{\"kind\":\"echo\",\"payload\":%s}".formatted(NUMBERS)));
    assertEquals(NUMBERS, task.path("result").asText());
  }

  @Test
  void keepsTheNumbersOfAToolCall() throws Exception {
    String call =
        """
        {"jsonrpc":"2.0","id":1,"method":"tools/call",
         "params":{"name":"task_submit","arguments":{"id":"n","kind":"echo","payload":%s}}}\
        """;
    send("POST", "/mcp", call.formatted(NUMBERS));
    assertEquals(NUMBERS, json(get("/v1/tasks/n?wait=5s")).path("result").asText());
  }

  @Test
  void refusesHalfOfASurrogatePair() throws Exception {
    HttpResponse<String> response =
        send("POST", "/v1/tasks", "{\"kind\":\"echo\",\"payload\":\"a\\ud83d\"}");
    assertEquals(400, response.statusCode());
    assertTrue(json(response).path("message").asText().contains("a\\ud83d"), response.body());
  }

  @ParameterizedTest
  @ValueSource(strings = {".", "..", "handler", "a:b"})
  void readsAndCancelsEveryAcceptedId(String id) throws Exception {
    send("POST", "/v1/tasks", "{\"id\":\"%s\",\"kind\":\"nobody\"}".formatted(id));
    assertEquals(id, json(get("/v1/tasks/" + id)).path("id").asText());
    assertEquals("cancelled", json(send("DELETE", "/v1/tasks/" + id, "")).path("status").asText());
  }

  @Test
  void takesTheMostAndLongestIdsAndTheLongestKey() throws Exception {
    String ids =
        IntStream.range(100, 200)
            .mapToObj(i -> i + "%3A".repeat(197))
            .collect(Collectors.joining("%2C"));
    assertEquals(100, json(get("/v1/tasks?ids=" + ids)).size());
    String path = "/v1/memory/ns/" + URLEncoder.encode("é".repeat(512), StandardCharsets.UTF_8);
    assertEquals(200, send("PUT", path, "v").statusCode());
    assertEquals("v", get(path).body());
  }

  @ParameterizedTest
  @ValueSource(strings = {"POST /v1/tasks", "GET /v1/tasks", "POST /v1/work"})
  void refusesAnUnknownParameterThatMayAskForSomething(String request) throws Exception {
    try (RawClient client = new RawClient(peer.port())) {
      assertTrue(
          client.head(request + "?nonsense=1").read().body().contains("parameter 'nonsense'"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/v1/ready", "/v1/health", "/metrics", "/v1/metrics", "/v1/peers"})
  void ignoresTheParametersOfAPlainRead(String path) throws Exception {
    assertEquals(200, get(path + "?source=lb&_=1&_=2").statusCode());
  }

  @ParameterizedTest
  @ValueSource(strings = {"watch=0", "watch=off", "usage=No"})
  void takesOtherWordsForFalse(String query) throws Exception {
    assertEquals(get("/v1/memory/none").body(), get("/v1/memory/none?" + query).body());
  }
}
