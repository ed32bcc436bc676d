package dev.mesh.cli.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.Main;
import dev.mesh.cli.bench.load.Counted;
import dev.mesh.cli.bench.load.HttpLoad;
import dev.mesh.cli.bench.load.HttpScript;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Pause;
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.http.FakePeer;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(30)
class HttpLoadTest {
  private static HttpScript tasks(int client) {
    return new HttpScripts.Tasks("echo", client, 16, Duration.ofSeconds(5));
  }

  private static HttpLoad load(List<HttpScript> scripts, FakePeer... peers) {
    List<URI> urls = Stream.of(peers).map(peer -> URI.create(peer.url())).toList();
    return new HttpLoad(urls, Optional.empty(), scripts, Duration.ofSeconds(20));
  }

  private static Counted await(HttpLoad load, Predicate<Counted> condition) {
    Counted all = load.take();
    while (!condition.test(all)) {
      Pause.millis(5);
      all = all.plus(load.take());
    }
    return all;
  }

  private static FakePeer echo(Function<Task, Bytes> handler) {
    return FakePeer.start(Map.of("echo", handler));
  }

  private static FakePeer noting(Set<Character> clients) {
    return echo(task -> {
      clients.add(task.payload().asUtf8().charAt(0));
      return task.payload();
    });
  }

  @Test
  void spreadsClientsOverThePeers() {
    Set<Character> atA = ConcurrentHashMap.newKeySet();
    Set<Character> atB = ConcurrentHashMap.newKeySet();
    try (FakePeer a = noting(atA);
        FakePeer b = noting(atB);
        HttpLoad load = load(List.of(tasks(0), tasks(1), tasks(2)), a, b)) {
      await(
          load, all -> all.errors() > 0 || (all.operations() > 10 && atA.size() + atB.size() >= 3));
      assertEquals(Optional.empty(), load.firstFailure());
      assertEquals(Set.of('0', '2'), atA);
      assertEquals(Set.of('1'), atB);
    }
  }

  @Test
  void atAFixedRateALatencyIncludesTheWaitForAClient() {
    CompletableFuture<Void> stall = new CompletableFuture<>();
    AtomicInteger begun = new AtomicInteger();
    try (FakePeer peer =
            echo(task -> {
              begun.incrementAndGet();
              stall.join();
              return task.payload();
            });
        HttpLoad load =
            new HttpLoad(
                List.of(URI.create(peer.url())),
                Optional.empty(),
                List.of(tasks(0)),
                Duration.ofSeconds(20),
                OptionalDouble.of(20))) {
      await(load, all -> begun.get() == 1 && all.seconds() > 1);
      stall.complete(null);
      Counted late = await(load, all -> all.operations() >= 4);
      load.drain();
      Counted rest = load.take();

      assertTrue(late.latencies().percentileMillis(0.5) > 400, "only the first has met the stall");
      assertEquals(begun.get(), late.operations() + rest.operations());
    }
  }

  @Test
  void movesItsClientsAwayFromAPeerThatWillStop() {
    Set<Character> atB = ConcurrentHashMap.newKeySet();
    try (FakePeer b = noting(atB)) {
      FakePeer a = echo(Task::payload);
      try (HttpLoad load = load(List.of(tasks(0), tasks(1)), a, b)) {
        await(load, all -> all.operations() > 10);
        load.avoid(URI.create(a.url()));
        a.close();
        await(load, all -> all.errors() > 0 || (all.operations() > 10 && atB.size() == 2));
        assertEquals(Optional.empty(), load.firstFailure());
      }
    }
  }

  @Test
  @Tag("lane2")
  @Timeout(180)
  void completesEachShapeAtARealPeer(@TempDir Path folder) {
    try (TestNode peer = TestNode.start(folder, "")) {
      peer.mesh();
      try (ShapeRun run = new ShapeRun(List.of(URI.create(peer.node().url())))) {
        for (BenchShape shape : BenchShape.values()) {
          run.measure(
              shape,
              OptionalDouble.of(2),
              it -> await(it, all -> all.errors() + all.operations() > 0));
          assertEquals(Optional.empty(), run.firstFailure());
        }
      }
    }
  }

  @Test
  void countsAWrongResultAsAnErrorAndGoesOn() {
    try (FakePeer peer = echo(task -> Bytes.utf8("other"));
        HttpLoad load = load(List.of(tasks(0)), peer)) {
      assertEquals(0, await(load, all -> all.errors() >= 2).operations());
      String failure = load.firstFailure().orElseThrow();
      assertTrue(failure.contains("the result differs from the payload"), failure);
    }
  }

  @Test
  void writesToTheSharedMemory() {
    try (FakePeer peer = FakePeer.start();
        HttpLoad load = load(List.of(new HttpScripts.Puts(0, 16)), peer)) {
      await(load, all -> all.errors() > 0 || all.operations() >= 2);
      assertEquals(Optional.empty(), load.firstFailure());
      assertTrue(peer.keysInAllMemories().containsAll(List.of("key-0", "key-1")));
    }
  }

  @Test
  void givesUpOnAnAnswerThatStalls() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      List<URI> url = List.of(URI.create("http://127.0.0.1:" + server.getLocalPort()));
      try (HttpLoad load =
              new HttpLoad(url, Optional.empty(), List.of(tasks(0)), Duration.ofMillis(500));
          Socket socket = server.accept()) {
        socket.getOutputStream().write(bytes("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{"));
        await(load, all -> all.errors() > 0);
        String failure = load.firstFailure().orElseThrow();
        assertTrue(failure.endsWith("no whole answer within 500 ms"), failure);
      }
    }
  }

  @Test
  void countsALockAtItsReleaseAndRefusesAnOldToken() throws IOException {
    HttpScript script = new HttpScripts.Locks("door");
    assertEquals("/v1/sessions", script.next().target());
    assertFalse(script.accept(bytes("{\"id\":\"s1\"}")));
    assertEquals("/v1/locks/door", script.next().target());
    assertFalse(script.accept(bytes("{\"name\":\"door\",\"token\":7}")));
    assertEquals("/v1/locks/door?session=s1&token=7", script.next().target());
    assertTrue(script.accept(bytes("{\"name\":\"door\"}")));
    assertThrows(IOException.class, () -> script.accept(bytes("{\"token\":7}")));
  }

  @Test
  @Tag("lane2")
  @Timeout(180)
  void completesAndCancelsSagasAtARealPeer(@TempDir Path folder) {
    try (TestNode peer = TestNode.start(folder, "")) {
      peer.mesh();
      List<HttpScript> scripts = List.of(new HttpScripts.Sagas(0, 16, 2));
      try (Workflows worker =
              RemoteWorkflows.of(RemoteMesh.at(peer.node().url()), WorkerOptions.DEFAULT);
          HttpLoad load =
              new HttpLoad(
                  List.of(URI.create(peer.node().url())),
                  Optional.empty(),
                  scripts,
                  HttpScripts.WAIT)) {
        BenchSaga.handleAt(worker, 2);
        await(load, all -> all.errors() > 0 || all.operations() >= 2);
        assertEquals(Optional.empty(), load.firstFailure());
        assertEquals(Optional.of(3), worker.task(BenchSaga.KIND, "saga-0-2").state(Integer.class));
      }
    }
  }

  @Test
  void refusesASagaWithAWrongReplyResultOrNumberOfUndos() {
    HttpScript script = new HttpScripts.Sagas(0, 2, 2);
    assertEquals("the reply is '2' instead of '3'", failureOf(script, 2, ""));
    assertEquals(
        "the state is '2' instead of '3'",
        failureOf(script, 3, "{'status':'cancelled','state':2}"));
    assertEquals(
        "the result is '1x' instead of '0x'",
        failureOf(script, 3, "{'status':'completed','result':'1x'}"));
    assertEquals(
        "the status is 'failed' instead of 'cancelled'",
        failureOf(script, 3, "{'status':'failed'}"));
  }

  /** Answers the requests of one saga, and returns why the script has refused an answer. */
  private static String failureOf(HttpScript script, int reply, String end) {
    Executable saga =
        () -> {
          for (String answer : List.of("{}", "{'reply':" + reply + "}", "{}", end)) {
            script.next();
            script.accept(bytes(answer.replace('\'', '"')));
          }
        };
    return assertThrows(IOException.class, saga).getMessage();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "raft --http | bench raft has no --http",
        "pbft --http | bench pbft has no --http",
        "journal --http | bench journal has no --http",
        "gossip --http | bench gossip has no --http",
        "restart --http | bench restart has no --http",
        "tasks --http --failover | --failover does not support --http",
        "tasks --http --steps 2 | leave out --http or --steps 2",
        "tasks --exact --failover | --exact does not support",
        "tasks --exact --steps 1001 | --steps 1001",
        "shapes --rate 0 | --rate '0' is no rate",
        "shapes round | 'round' is no shape; choose from [saga,",
        "locks --http --follower | leave out --http or --follower",
        "memory --http --warm-up 9s | --warm-up 9s is not in 10s to 10m"
      })
  void refusesOptionsThatItCannotFollow(String arguments, String message) {
    StringWriter text = new StringWriter();
    PrintWriter writer = new PrintWriter(text, true);
    assertEquals(
        ExitCode.WRONG_USAGE, Main.execute(writer, writer, ("bench " + arguments).split(" ", -1)));
    assertTrue(text.toString().contains(message), text.toString());
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
