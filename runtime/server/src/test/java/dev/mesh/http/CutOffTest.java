package dev.mesh.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.MemoryChange;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.Watch;
import dev.mesh.events.PeerMode;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Long reads leave a peer that is cut off. Each fake peer has its own data, as in a partition. */
class CutOffTest extends RouteTest {
  private static final String TASK = "{\"id\":\"a\",\"kind\":\"later\"}";

  @Test
  void aWatchMovesUnlessItAsksForStaleData() throws Exception {
    BlockingQueue<MemoryChange> fresh = new LinkedBlockingQueue<>();
    BlockingQueue<MemoryChange> stale = new LinkedBlockingQueue<>();
    peer.become(PeerMode.READ_ONLY);
    try (FakePeer second = peer.another();
        FakePeer majority = FakePeer.start()) {
      second.become(PeerMode.READ_ONLY);
      RemoteMesh.at(majority.url()).put("flags", "stop", new byte[1]);
      RemoteMesh near = RemoteMesh.at(peer.url(), majority.url());
      RemoteMesh far = RemoteMesh.at(peer.url(), second.url(), majority.url());
      try (Watch stays = near.memory("flags").stale().watch("", stale::add);
          Watch moves = far.watch("flags", "", fresh::add);
          Stream<String> raw =
              http.send(request("/v1/memory/flags?watch=true").build(), BodyHandlers.ofLines())
                  .body()) {
        assertEquals(MemoryChange.Kind.READY, stale.take().kind());
        MemoryChange change;
        do {
          change = fresh.take();
        } while (change.kind() == MemoryChange.Kind.READY);

        assertEquals("stop", change.key());
        assertEquals(2, raw.filter(": stale"::equals).limit(2).count());
        assertEquals(List.of(), List.copyOf(stale));
        assertFalse(stays.ended().toCompletableFuture().isDone());
        assertFalse(moves.ended().toCompletableFuture().isDone());
      }
    }
  }

  @Test
  void openWaitsAndStreamsEnd() throws Exception {
    send("POST", "/v1/tasks", TASK);
    peer.fakeTasks().holdWaits();
    var waits =
        Stream.of("/a?wait=5s", "?ids=a&wait=5s", "/a/stream?wait=5s", "/a/stream")
            .map(it -> http.sendAsync(request("/v1/tasks" + it).build(), BodyHandlers.ofString()))
            .toList();
    peer.become(PeerMode.READ_ONLY);

    assertEquals(202, send("POST", "/v1/tasks?wait=5s", TASK).statusCode());
    var answers = waits.stream().map(CompletableFuture::join).toList();
    assertEquals(
        List.of(503, 503, 503, 200), answers.stream().map(HttpResponse::statusCode).toList());
    answers.forEach(it -> assertTrue(it.body().contains("has ended the wait"), it.body()));
  }

  @Test
  void readsLeaveAPeerForAStaleAnswer() throws Exception {
    try (FakePeer majority = FakePeer.start(Map.of("later", Task::payload))) {
      RemoteMesh.at(majority.url()).client().post("/v1/tasks", parse(TASK));
      send("POST", "/v1/tasks", TASK);
      peer.fakeTasks().answerStale();
      Supplier<RemoteMesh> both = () -> RemoteMesh.at(peer.url(), majority.url());

      assertTrue(RemoteMesh.at(peer.url()).task("a").stale());
      assertFalse(both.get().task("a").stale());
      assertEquals(TaskStatus.COMPLETED, both.get().await("a", Duration.ofSeconds(30)).status());
      assertFalse(both.get().client().get("/v1/tasks?ids=a").path(0).has("stale"));
    }
  }

  @Test
  void anAgentsReadLeavesAPeerThatIsCutOff() throws Exception {
    String call =
        """
        {"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"%s","arguments":{"id":"a"}}}\
        """;
    try (FakePeer majority = FakePeer.start(Map.of("later", Task::payload))) {
      RemoteMesh.at(majority.url()).client().post("/v1/tasks", parse(TASK));
      send("POST", "/v1/tasks", TASK);
      peer.fakeTasks().answerStale();
      peer.become(PeerMode.READ_ONLY);

      String answer =
          RemoteMesh.at(peer.url(), majority.url())
              .client()
              .callMcp("", Map.of(), call.formatted("task_status"));
      assertEquals("completed", parse(answer).at("/result/structuredContent/status").asText());
      for (String other : List.of("task_cancel", "no.such tool", "")) {
        HttpResponse<String> unmarked = send("POST", "/mcp", call.formatted(other));
        assertEquals(List.of(), unmarked.headers().allValues("Mesh-Stale"));
      }
    }
  }

  @Test
  void anAgentsChangeGoesToAPeerWithAMajority() throws Exception {
    String call =
        """
        {"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"task_cancel","arguments":{"id":"a"}}}\
        """;
    try (FakePeer majority = FakePeer.start()) {
      RemoteMesh.at(majority.url()).client().post("/v1/tasks", parse(TASK));
      peer.fakeTasks().failWith(new TasksException(TasksException.Code.READ_ONLY, "cut off"));

      assertTrue(
          RemoteMesh.at(peer.url()).client().callMcp("", Map.of(), call).contains("cut off"));
      RemoteMesh.at(peer.url(), majority.url()).client().callMcp("", Map.of(), call);
      assertEquals(TaskStatus.CANCELLED, RemoteMesh.at(majority.url()).task("a").status());
    }
  }

  @Test
  void marksATaskThatIsGoneFromThePeersOwnCopy() throws Exception {
    peer.fakeTasks().failWith(new TasksException(TasksException.Code.GONE, "deleted"));
    assertEquals(List.of(), send("GET", "/v1/tasks/a", "").headers().allValues("Mesh-Stale"));

    peer.become(PeerMode.READ_ONLY);
    HttpResponse<String> gone = send("GET", "/v1/tasks/a", "");
    assertEquals(410, gone.statusCode());
    assertEquals(List.of("true"), gone.headers().allValues("Mesh-Stale"));
  }
}
