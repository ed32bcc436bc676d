package dev.mesh.http;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMesh;
import dev.mesh.events.PeerMode;
import dev.mesh.http.json.Submission;
import dev.mesh.task.Task;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TasksException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class TaskRoutesTest extends RouteTest {
  @Test
  void acceptsATaskOnceAndReturnsItsResult() throws Exception {
    String task = "{\"id\":\"a\",\"kind\":\"echo\",\"payload\":\"grüße\"}";
    HttpResponse<String> first = send("POST", "/v1/tasks", task);
    assertEquals(202, first.statusCode());
    assertEquals("{\"id\":\"a\",\"status\":\"completed\"}", first.body());
    HttpResponse<String> again = send("POST", "/v1/tasks", task);
    assertEquals(200, again.statusCode());
    assertEquals("grüße", json(again).path("result").asText());
    JsonNode read = json(send("GET", "/v1/tasks/a", ""));
    assertEquals("grüße", read.path("result").asText());
    assertEquals("1970-01-01T00:00:00Z", read.path("history").get(0).path("time").asText());
    assertEquals(409, send("POST", "/v1/tasks", "{\"id\":\"a\",\"kind\":\"fail\"}").statusCode());
  }

  @Test
  void acceptsAnyJsonAsPayload() throws Exception {
    send("POST", "/v1/tasks", "{\"id\":\"j\",\"kind\":\"echo\",\"payload\":{ \"x\" : [1, 2] }}");
    assertEquals("{\"x\":[1,2]}", json(send("GET", "/v1/tasks/j", "")).path("result").asText());
  }

  @Test
  void sendsBinaryDataAsBase64() throws Exception {
    byte[] bytes = {(byte) 0xff, 0, 1};
    String base64 = Base64.getEncoder().encodeToString(bytes);
    send(
        "POST",
        "/v1/tasks",
        "{\"id\":\"b\",\"kind\":\"echo\",\"payloadBase64\":\"" + base64 + "\"}");
    JsonNode read = json(send("GET", "/v1/tasks/b", ""));
    assertFalse(read.has("result"));
    assertArrayEquals(bytes, Base64.getDecoder().decode(read.path("resultBase64").asText()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"kind\":                                  | not JSON",
        "[]                                          | JSON object",
        "{}                                          | 'kind' is missing",
        "{\"kind\":7}                                | 'kind' must be a string, not 7",
        "{\"kind\":\"nonsense\"}                     | 'nonsense'",
        "{\"kind\":\"a b\"}                          | 'a b'",
        "{\"kind\":\"echo\",\"id\":\"a/b\"}          | 'a/b'",
        "{\"kind\":\"echo\",\"retries\":1.5}         | 'retries' must be a whole number, not 1.5",
        "{\"kind\":\"echo\",\"retries\":1000}        | retries 1000",
        "{\"kind\":\"echo\",\"retrys\":3}            | no field 'retrys'; did you mean 'retries'?",
        "{\"kind\":\"echo\",\"priority\":\"high\"}   | 'priority' must be a whole number",
        "{\"kind\":\"echo\",\"capabilities\":\"gpu\"}| 'capabilities' must be an array",
        "{\"kind\":\"echo\",\"capabilities\":[1]}    | 'capabilities' must be an array",
        "{\"kind\":\"echo\",\"placement\":\"moon\"}  | moon",
        "{\"kind\":\"echo\",\"deadline\":\"soon\"}   | soon",
        "{\"kind\":\"echo\",\"deadline\":\"PT99999999999999999S\"} | a duration like 20s",
        "{\"kind\":\"echo\",\"deadline\":\"+999999999-01-01T00:00:00Z\"} | the years 1970 to 9999",
        "{\"kind\":\"echo\",\"payloadBase64\":\"?\"} | not base64",
        "{\"kind\":\"echo\",\"after\":\"x\"}         | 'after' must be an array",
        "{\"kind\":\"echo\",\"after\":[\"x\"],\"afterAny\":[\"y\"]} | exclude each other",
        "{\"kind\":\"echo\",\"limit\":10}            | 'limit' must be an object like",
        "{\"kind\":\"echo\",\"limit\":{\"max\":1}}  | 'limit' has no 'key'",
        "{\"kind\":\"echo\",\"limit\":{\"key\":\"a\",\"max\":0}} | the limit 'a' of 0",
        "{\"kind\":\"echo\",\"limit\":{\"key\":\"a\",\"max\":1,\"per\":\"1ms\"}} | 100 ms to one day",
        "{\"kind\":\"echo\",\"payload\":1,\"payloadBase64\":\"\"} | exclude each other",
        "{\"kind\":\"echo\",\"kind\":\"echo\"}       | not JSON",
        "{\"kind\":\"echo\"} {}                      | not JSON",
      })
  void refusesInvalidTasksAndNamesTheError(String task, String message) throws Exception {
    HttpResponse<String> response = send("POST", "/v1/tasks", task);
    assertEquals(400, response.statusCode(), response.body());
    assertEquals("invalid", json(response).path("error").asText());
    assertTrue(json(response).path("message").asText().contains(message), response.body());
    assertFalse(response.body().contains("Source"), response.body());
  }

  @Test
  void readsADeadlineAsDurationFromNow() {
    byte[] task = "{\"kind\":\"echo\",\"deadline\":\"20s\"}".getBytes(StandardCharsets.UTF_8);
    Instant deadline =
        Submission.parse(task, Instant.EPOCH).task().timing().deadline().orElseThrow();
    assertEquals(Instant.ofEpochSecond(20), deadline);
  }

  @Test
  void readsTheTasksThatATaskWaitsFor() {
    byte[] completed =
        "{\"kind\":\"echo\",\"after\":[\"a\",\"b\"]}".getBytes(StandardCharsets.UTF_8);
    assertEquals(
        Task.of("echo").after("a", "b").relations(),
        Submission.parse(completed, Instant.now()).task().relations());
    byte[] ended = "{\"kind\":\"echo\",\"afterAny\":[\"a\"]}".getBytes(StandardCharsets.UTF_8);
    assertEquals(
        Task.of("echo").afterAny("a").relations(),
        Submission.parse(ended, Instant.now()).task().relations());
  }

  @Test
  void readsTheLimitThatATaskShares() {
    byte[] task =
        "{\"kind\":\"echo\",\"limit\":{\"key\":\"a\",\"max\":10,\"per\":\"1s\"}}"
            .getBytes(StandardCharsets.UTF_8);
    Task expected = Task.of("echo").limit("a", 10, Duration.ofSeconds(1));
    assertEquals(expected.relations(), Submission.parse(task, Instant.now()).task().relations());
  }

  @Test
  void pausesAndResumesAKind() throws Exception {
    assertEquals("{\"paused\":[\"x\"]}", send("POST", "/v1/kinds/x/pause", "").body());
    assertEquals("{\"paused\":[\"x\"]}", send("GET", "/v1/kinds", "").body());
    assertEquals("{\"paused\":[]}", send("POST", "/v1/kinds/x/resume", "").body());
  }

  @Test
  void countsAwaitsAndCancelsAGroup() throws Exception {
    send("POST", "/v1/tasks", "{\"id\":\"a\",\"kind\":\"echo\",\"group\":\"g\"}");
    send("POST", "/v1/tasks", "{\"id\":\"b\",\"kind\":\"later\",\"group\":\"g\"}");
    send("POST", "/v1/tasks", "{\"id\":\"c\",\"kind\":\"echo\"}");
    JsonNode open = json(send("GET", "/v1/groups/g?wait=1s", ""));
    assertEquals(1, open.path("open").asInt());
    assertEquals(1, open.path("completed").asInt());
    assertEquals(Duration.ofSeconds(1), peer.fakeTasks().waited());
    assertEquals(2, json(send("GET", "/v1/tasks?group=g", "")).size());
    assertEquals(1, json(send("DELETE", "/v1/groups/g", "")).path("cancelled").asInt());
  }

  @ParameterizedTest
  @EnumSource(TasksException.Code.class)
  void answersEachRefusalWithItsStatus(TasksException.Code code) throws Exception {
    peer.fakeTasks().failWith(new TasksException(code, "because", false));
    HttpResponse<String> response = send("GET", "/v1/tasks/a", "");
    assertEquals(code.httpStatus(), response.statusCode());
    assertEquals("because", json(response).path("message").asText());
    boolean again = code.httpStatus() == 503 || code.httpStatus() == 429;
    assertEquals(again, response.headers().firstValue("Retry-After").isPresent());
    assertEquals(code.httpStatus() == 503, json(response).has("outcomeKnown"));
  }

  @Test
  void asksClientsToRetryWhileThePeerStarts() throws Exception {
    peer.become(PeerMode.STARTING);
    assertEquals(200, send("GET", "/v1/health", "").statusCode());
    HttpResponse<String> response = send("POST", "/v1/tasks", "{\"kind\":\"echo\"}");
    assertEquals(503, response.statusCode());
    assertEquals("starting", json(response).path("error").asText());
    assertTrue(response.headers().firstValue("Retry-After").isPresent());
  }

  @Test
  void marksStaleReads() throws Exception {
    send("POST", "/v1/tasks", "{\"id\":\"a\",\"kind\":\"echo\"}");
    peer.fakeTasks().answerStale();
    HttpResponse<String> one = send("GET", "/v1/tasks/a", "");
    assertEquals(Optional.of("true"), one.headers().firstValue("Mesh-Stale"));
    assertTrue(json(one).path("stale").asBoolean());
    peer.become(PeerMode.READ_ONLY);
    HttpResponse<String> peers = send("GET", "/v1/peers", "");
    assertEquals(Optional.of("true"), peers.headers().firstValue("Mesh-Stale"));
  }

  @Test
  void limitsTheWait() throws Exception {
    send("POST", "/v1/tasks", "{\"id\":\"a\",\"kind\":\"echo\"}");
    assertEquals(200, send("GET", "/v1/tasks/a?wait=PT1H", "").statusCode());
    assertEquals(Duration.ofSeconds(5), peer.fakeTasks().waited());
  }

  @Test
  void filtersAndPagesLists() throws Exception {
    for (String id : List.of("a", "b", "c")) {
      send("POST", "/v1/tasks", "{\"id\":\"" + id + "\",\"kind\":\"echo\"}");
    }
    send("POST", "/v1/tasks", "{\"id\":\"d\",\"kind\":\"later\"}");
    assertEquals(3, json(send("GET", "/v1/tasks?status=completed", "")).size());
    JsonNode page = json(send("GET", "/v1/tasks?limit=2&after=a", ""));
    assertEquals("b", page.get(0).path("id").asText());
    assertEquals(2, page.size());
    assertFalse(page.get(0).has("history"));
  }

  @Test
  void readsSeveralTasksAtOnce() throws Exception {
    send("POST", "/v1/tasks", "{\"id\":\"a\",\"kind\":\"echo\",\"payload\":\"hi\"}");
    send("POST", "/v1/tasks", "{\"id\":\"d\",\"kind\":\"later\"}");
    JsonNode tasks = json(send("GET", "/v1/tasks?ids=d,none,a&wait=100ms", ""));
    assertEquals(3, tasks.size());
    assertEquals("d", tasks.get(0).path("id").asText());
    assertEquals("queued", tasks.get(0).path("status").asText());
    assertEquals("none", tasks.get(1).path("id").asText());
    assertEquals("not-found", tasks.get(1).path("error").asText());
    assertFalse(tasks.get(1).has("status"));
    assertEquals("hi", tasks.get(2).path("result").asText());
    assertEquals(400, send("GET", "/v1/tasks?ids=a,,b", "").statusCode());
    assertEquals(400, send("GET", "/v1/tasks?ids=" + "a,".repeat(101), "").statusCode());
    peer.fakeTasks().failWith(new TasksException(TasksException.Code.UNAVAILABLE, "no majority"));
    assertEquals(503, send("GET", "/v1/tasks?ids=a,d", "").statusCode());
  }

  @Test
  void cancelsATask() throws Exception {
    send("POST", "/v1/tasks", "{\"id\":\"d\",\"kind\":\"later\"}");
    HttpResponse<String> response = send("DELETE", "/v1/tasks/d", "");
    assertEquals(200, response.statusCode());
    assertEquals("cancelled", json(response).path("status").asText());
  }

  @Test
  void retriesATask() throws Exception {
    send("POST", "/v1/tasks", "{\"id\":\"a\",\"kind\":\"echo\"}");
    HttpResponse<String> response = send("POST", "/v1/tasks/a/retry", "");
    assertEquals(200, response.statusCode());
    assertEquals("completed", json(response).path("status").asText());
    assertEquals(404, send("POST", "/v1/tasks/none/retry", "").statusCode());
  }

  @Test
  void sendsASignal() throws Exception {
    send("POST", "/v1/tasks", "{\"id\":\"a\",\"kind\":\"echo\"}");
    assertEquals(200, send("POST", "/v1/tasks/a/signals/approved", "yes").statusCode());
    assertArrayEquals(
        "yes".getBytes(StandardCharsets.UTF_8), peer.fakeTasks().signal("a", "approved"));
  }

  @Test
  void refusesABodyThatIsTooLarge() throws Exception {
    String task = "{\"kind\":\"echo\",\"payload\":\"" + "x".repeat(5000) + "\"}";
    HttpResponse<String> response = send("POST", "/v1/tasks", task);
    assertEquals(413, response.statusCode());
    assertEquals("too-large", json(response).path("error").asText());
  }

  @Test
  void refusesAnUnsupportedContentType() throws Exception {
    HttpResponse<String> response =
        http.send(
            request("/v1/tasks")
                .header("Content-Type", "text/plain")
                .POST(BodyPublishers.ofString("{}"))
                .build(),
            BodyHandlers.ofString());
    assertEquals(415, response.statusCode());
  }

  @Test
  void answersEachLineInOrderEvenIfSomeAreInvalid() throws Exception {
    String lines =
        "{\"id\":\"l1\",\"kind\":\"echo\"}\n\n"
            + "{\"id\":\"l2\",\"kind\":\n"
            + "{\"id\":\"l3\",\"kind\":\"nonsense\"}\r\n"
            + "{\"kind\":\"echo\",\"payload\":\""
            + "x".repeat(5000)
            + "\"}\n"
            + "{\"id\":\"l1\",\"kind\":\"echo\"}\n"
            + "{\"id\":\"l6\",\"kind\":\"echo\"}";
    HttpResponse<String> response = sendLines(lines);
    assertEquals(200, response.statusCode());
    assertEquals(
        Optional.of("application/x-ndjson"), response.headers().firstValue("Content-Type"));
    List<JsonNode> answers = response.body().lines().map(RouteTest::parse).toList();
    assertEquals(6, answers.size());
    assertEquals("l1", answers.get(0).path("id").asText());
    assertEquals("invalid", answers.get(1).path("error").asText());
    assertEquals(3, answers.get(1).path("line").asInt());
    assertEquals("l3", answers.get(2).path("id").asText());
    assertTrue(answers.get(2).path("message").asText().contains("nonsense"));
    assertEquals("too-large", answers.get(3).path("error").asText());
    assertEquals("completed", answers.get(4).path("status").asText());
    assertEquals("l6", answers.get(5).path("id").asText());
  }

  @Test
  void answersMoreLinesThanOneBatchHolds() throws Exception {
    StringBuilder lines = new StringBuilder();
    int count = 2000;
    for (int i = 0; i < count; i++) {
      lines.append("{\"id\":\"n").append(i).append("\",\"kind\":\"echo\"}\n");
    }
    List<String> answers = sendLines(lines.toString()).body().lines().toList();
    assertEquals(count, answers.size());
    assertEquals("n1999", parse(answers.get(count - 1)).path("id").asText());
  }

  @Test
  void aLineThatFindsNoRoomKeepsTheLaterLinesOfItsKeyOut() {
    // The first batch of the peer, and the first request of the client, have no other task of the
    // key.
    List<Task> tasks = new ArrayList<>(List.of(Task.of("echo").key("k").id("first")));
    IntStream.range(0, 1_100).forEach(i -> tasks.add(Task.of("echo").id("n" + i)));
    tasks.add(600, Task.of("echo").key("k").id("same-request"));
    tasks.add(Task.of("echo").key("k").id("next-request"));
    tasks.add(Task.of("echo").key("other").id("last"));
    peer.fakeTasks().failWith(new TasksException(TasksException.Code.TOO_MUCH, "no room"), 1);

    Map<String, ClientException> refused = RemoteMesh.at(peer.url().toString()).submitAll(tasks);

    assertEquals(
        List.of("k~first", "k~same-request", "k~next-request"), List.copyOf(refused.keySet()));
    refused.values().forEach(it -> assertEquals(Optional.of("too-much"), it.code()));
    assertEquals(tasks.size() - 3, peer.fakeTasks().submitted().size());
  }

  private HttpResponse<String> sendLines(String lines) throws Exception {
    return http.send(
        request("/v1/tasks")
            .header("Content-Type", "application/x-ndjson")
            .POST(BodyPublishers.ofString(lines))
            .build(),
        BodyHandlers.ofString());
  }

  @Test
  void aListLinksToItsNextPageOnlyIfThereIsOne() throws Exception {
    for (String id : List.of("a", "b:1", "c")) {
      send("POST", "/v1/tasks", "{\"id\":\"%s\",\"kind\":\"echo\"}".formatted(id));
    }
    assertEquals(
        Optional.of("</v1/tasks?limit=2&status=completed&after=b%3A1>; rel=\"next\""),
        send("GET", "/v1/tasks?status=completed&limit=2", "").headers().firstValue("Link"));
    assertEquals(
        Optional.empty(), send("GET", "/v1/tasks?limit=3", "").headers().firstValue("Link"));
    assertEquals(400, send("GET", "/v1/tasks?since=yesterday", "").statusCode());
  }

  @Test
  void onlyAReadWithoutAWaitHasThePayload() throws Exception {
    send("POST", "/v1/tasks", "{\"id\":\"p\",\"kind\":\"echo\",\"payload\":{\"n\":1.10}}");
    assertEquals("{\"n\":1.10}", json(send("GET", "/v1/tasks/p", "")).path("payload").asText());
    assertFalse(json(send("GET", "/v1/tasks/p?wait=1s", "")).has("payload"));
  }

  @Test
  void theClientReadsDetailsPagesAndCounts() {
    RemoteMesh remote = RemoteMesh.at(peer.url().toString());
    byte[] binary = {(byte) 0xff, 0};
    String first = remote.submit("echo", binary);
    String second = remote.submit("echo", new byte[0]);
    assertEquals(
        peer.fakeTasks().describe(first, Duration.ZERO).toCompletableFuture().join(),
        remote.describe(first));

    TaskSearch echoes = TaskSearch.all().kind("echo").limit(1);
    TaskPage one = remote.search(echoes);
    TaskPage two = remote.search(echoes.after(one.next().orElseThrow()));
    assertEquals(
        Set.of(first, second),
        Set.of(one.tasks().get(0).view().id(), two.tasks().get(0).view().id()));
    assertEquals(Optional.empty(), two.next());

    TaskCounts.Kind kind =
        new TaskCounts.Kind(
            "a",
            new TaskCounts.States(1, 2, 3, 4, 5, 6),
            new TaskCounts.Totals(7, 8, 9, 10),
            Duration.ofMillis(11),
            12,
            0.5);
    TaskCounts counts = new TaskCounts(List.of(kind), FakeTasks.RETENTION);
    peer.fakeTasks().answerCounts(CompletableFuture.completedStage(counts));
    assertEquals(counts, remote.counts());
  }

  @Test
  void aScrapeDoesNotWaitForALedgerWithoutALeader() throws Exception {
    peer.fakeTasks().answerCounts(new CompletableFuture<>());
    HttpResponse<String> scrape = get("/metrics");
    assertEquals(200, scrape.statusCode());
    assertFalse(scrape.body().contains("mesh_task_retention"));
  }
}
