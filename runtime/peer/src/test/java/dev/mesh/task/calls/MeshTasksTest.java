package dev.mesh.task.calls;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.mesh.MeshOfOne;
import dev.mesh.peer.Peer;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.actor.TaskActors;
import dev.mesh.task.service.Handlers;
import dev.mesh.task.service.PeerDoor;
import dev.mesh.task.service.TaskSettings;
import dev.mesh.task.usercode.Interceptors;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the task API of a mesh with one peer, like an application. */
class MeshTasksTest {
  private static final String SETTINGS =
      """
      mesh.tasks.slots = 4
      mesh.tasks.notify { hosts = ["127.0.0.1"], secret = "between us, the caller" }
      """;

  @TempDir static Path folder;
  private static MeshOfOne app;
  private static Tasks tasks;

  @BeforeAll
  static void start() throws Exception {
    app = MeshOfOne.start(folder, SETTINGS);
    tasks = get(app.mesh().ready()).tasks();
    tasks.handle(
        "fail",
        context -> {
          throw new PermanentFailure("as asked");
        });
  }

  @AfterAll
  static void stop() {
    app.close();
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(SOON.toSeconds(), TimeUnit.SECONDS);
  }

  private static TasksException refusal(CompletionStage<?> stage) {
    CompletionException failure =
        assertThrows(CompletionException.class, () -> stage.toCompletableFuture().join());
    return assertInstanceOf(TasksException.class, failure.getCause());
  }

  @Test
  void submitReturnsTheResult() throws Exception {
    TaskResult result = get(tasks.submit(Task.of("echo").payload("hello")));
    assertEquals("hello", result.value().asUtf8());
    assertEquals(Optional.of(app.mesh().self()), result.peer());
  }

  @Test
  void submitFailsWhenTheTaskFails() {
    TasksException failure = refusal(tasks.submit(Task.of("fail").id("doomed")));
    assertEquals(Code.NOT_COMPLETED, failure.code());
    assertEquals("task 'doomed' failed: as asked", failure.getMessage());
  }

  private record Sum(int left, int right) {}

  @Test
  void payloadsAndResultsCanBeObjects() throws Exception {
    tasks.handle(
        "add",
        Sum.class,
        input ->
            CompletableFuture.completedFuture(input.payload().left() + input.payload().right()));
    assertEquals(5, get(tasks.submit(Task.of("add", new Sum(2, 3)))).as(Integer.class));
    TasksException failure = refusal(tasks.submit(Task.of("add").retries(9).payload("no sum")));
    assertTrue(failure.getMessage().contains("cannot read the JSON as Sum"), failure.getMessage());
  }

  @Test
  void startsATaskAtItsEarliestStart() throws Exception {
    Instant start = Instant.now().plusSeconds(1);
    TaskView end = endOf(Task.of("echo").id("later").notBefore(start));
    Instant ran = end.history().get(end.history().size() - 1).time();
    assertFalse(ran.isBefore(start.truncatedTo(ChronoUnit.MILLIS)), ran + " is before " + start);
  }

  private static TaskView endOf(Task task) throws Exception {
    get(tasks.submit(task));
    return get(tasks.get(task.id()));
  }

  @Test
  void runsAFailedTaskAgain() throws Exception {
    AtomicInteger runs = new AtomicInteger();
    tasks.handle(
        "second-time",
        context -> {
          if (runs.incrementAndGet() == 1) {
            throw new PermanentFailure("not yet");
          }
          return CompletableFuture.completedFuture(context.payload());
        });
    refusal(tasks.submit(Task.of("second-time").id("again").payload("kept")));
    get(tasks.retry("again"));
    TaskView end = get(tasks.await("again", Duration.ofSeconds(60)));
    assertEquals("kept", end.result().orElseThrow().asUtf8());
    Tasks.Query failed = new Tasks.Query(Optional.of(TaskStatus.FAILED), 500, Optional.empty());
    assertFalse(get(tasks.list(failed)).stream().anyMatch(task -> task.id().equals("again")));
  }

  @Test
  void completesThousandsOfTasks() throws Exception {
    List<Task> many =
        IntStream.range(0, 5_000)
            .mapToObj(i -> Task.of("echo").id("many-" + i).payload("p" + i))
            .toList();
    List<Tasks.Outcome> outcomes = get(tasks.enqueueAll(many));
    for (int i = 0; i < many.size(); i++) {
      assertEquals("many-" + i, outcomes.get(i).submitted().orElseThrow().view().id());
    }
    for (int i = 0; i < many.size(); i++) {
      TaskView view = get(tasks.await("many-" + i, Duration.ofSeconds(60)));
      assertEquals("p" + i, view.result().orElseThrow().asUtf8());
      assertEquals(1, view.attempt());
    }
  }

  @Test
  void acceptsOrRefusesEachOfManyTasksSeparately() throws Exception {
    get(tasks.submit(Task.of("echo").id("taken").payload("x")));
    List<Tasks.Outcome> outcomes =
        get(
            tasks.enqueueAll(
                List.of(
                    Task.of("echo").id("taken").payload("x"),
                    Task.of("echo").id("taken").payload("other"),
                    Task.of("echo").id("large").payload(new byte[(16 << 20) + 1]),
                    Task.of("echo").id("fresh"))));
    assertTrue(outcomes.get(0).submitted().orElseThrow().existing());
    assertEquals(Code.CONFLICT, outcomes.get(1).refusal().orElseThrow().code());
    assertEquals(Code.TOO_LARGE, outcomes.get(2).refusal().orElseThrow().code());
    assertFalse(outcomes.get(3).submitted().orElseThrow().existing());
  }

  @Test
  void takesEqualJsonForARepeatedPayload() throws Exception {
    String types = " \t \t";
    get(tasks.submit(Task.of("echo").id("json").payload("{\"a\":1,\"b\":[1,2]}" + types)));
    List<Tasks.Outcome> outcomes =
        get(
            tasks.enqueueAll(
                Stream.of(
                        "{\"b\":[1,2], \"a\":1}",
                        "{\"b\":[1,2],\"a\":1}" + types,
                        "{\"a\":1,\"b\":[1,2]}\t\t",
                        "{\"a\":1,\"b\":[2,1]}",
                        "{\"a\":1}")
                    .map(it -> Task.of("echo").id("json").payload(it))
                    .toList()));

    assertEquals(
        List.of(true, true, false, false, false),
        outcomes.stream().map(it -> it.submitted().isPresent()).toList());
  }

  @Test
  void takesASignalWithTypesForARepeatOfItsJson() throws Exception {
    get(tasks.enqueue(Task.of("nobody").id("signalled")));
    get(tasks.queueSignal("signalled", "go", "1", Bytes.utf8("[1]").toArray()));
    get(tasks.queueSignal("signalled", "go", "1", Bytes.utf8("[1] \t").toArray()));

    byte[] other = Bytes.utf8("[2] \t").toArray();
    Throwable refusal =
        assertThrows(
            ExecutionException.class, () -> get(tasks.queueSignal("signalled", "go", "1", other)));
    assertEquals(TasksException.Code.CONFLICT, ((TasksException) refusal.getCause()).code());
  }

  @Test
  void runsATaskAfterEarlierOnesOfTheSameRequest() throws Exception {
    List<Tasks.Outcome> outcomes =
        get(
            tasks.enqueueAll(
                List.of(
                    Task.of("echo").id("first"),
                    Task.of("echo").id("second").after("first"),
                    Task.of("echo").id("third").after("nobody"))));
    TaskView second = get(tasks.await("second", Duration.ofSeconds(60)));
    assertEquals(TaskStatus.COMPLETED, second.status());
    assertEquals(TaskStatus.COMPLETED, get(tasks.get("first")).status());
    TasksException unknown = outcomes.get(2).refusal().orElseThrow();
    assertTrue(unknown.getMessage().endsWith("submit 'nobody' first"), unknown.getMessage());
  }

  @Test
  void keepsTheTasksOfAPausedKindWaiting() throws Exception {
    tasks.handle("rests", context -> CompletableFuture.completedFuture(context.payload()));
    assertEquals(List.of("rests"), get(tasks.pause("rests")));
    get(tasks.enqueue(Task.of("rests").id("rests")));
    TaskView waiting = get(tasks.get("rests"));
    assertEquals(Optional.of("kind 'rests' is paused until it is resumed"), waiting.why());
    assertEquals(List.of(), get(tasks.resume("rests")));
    TaskView end = get(tasks.await("rests", Duration.ofSeconds(60)));
    assertEquals(TaskStatus.COMPLETED, end.status());
  }

  @Test
  void awaitsAndCancelsTheTasksOfAGroup() throws Exception {
    get(tasks.enqueueAll(List.of(Task.of("echo").group("g"), Task.of("fail").group("g"))));
    assertEquals(
        new TaskGroup("g", 0, 1, 1, 0, 0), get(tasks.awaitGroup("g", Duration.ofSeconds(60))));
    get(tasks.enqueue(Task.of("nobody-runs-this").id("stuck").group("g")));
    assertEquals(1, get(tasks.awaitGroup("g", Duration.ofMillis(50))).open());
    assertEquals(new TaskGroup("g", 0, 1, 1, 1, 0), get(tasks.cancelGroup("g")));
    assertEquals(TaskStatus.CANCELLED, get(tasks.get("stuck")).status());
    assertEquals(Code.NOT_FOUND, refusal(tasks.group("unheard-of")).code());
  }

  @Test
  void awaitReturnsAnOpenTaskAfterTheWait() throws Exception {
    CountDownLatch go = new CountDownLatch(1);
    tasks.handle(
        "slow",
        context -> {
          context.progress("half way");
          go.await();
          return CompletableFuture.completedFuture("ok".getBytes(StandardCharsets.UTF_8));
        });
    get(tasks.enqueue(Task.of("slow").id("slow")));
    await().until(() -> get(tasks.get("slow")).progress().equals(Optional.of("half way")));
    assertEquals(TaskStatus.RUNNING, get(tasks.await("slow", Duration.ofMillis(50))).status());
    CompletionStage<TaskView> end = tasks.await("slow", Duration.ofSeconds(60));
    go.countDown();
    assertEquals(TaskStatus.COMPLETED, get(end).status());
  }

  @Test
  void listsTasksByIdInPages() throws Exception {
    for (int i = 0; i < 9; i++) {
      get(tasks.submit(Task.of("echo").id("zlist-" + i)));
    }
    Optional<TaskStatus> completed = Optional.of(TaskStatus.COMPLETED);
    List<TaskView> first = get(tasks.list(new Tasks.Query(completed, 5, Optional.of("zlist-"))));
    assertEquals(
        List.of("zlist-0", "zlist-1", "zlist-2", "zlist-3", "zlist-4"),
        first.stream().map(TaskView::id).toList());
    List<TaskView> rest = get(tasks.list(new Tasks.Query(completed, 5, Optional.of("zlist-4"))));
    assertEquals(4, rest.size());
    assertTrue(rest.get(0).history().isEmpty());
  }

  @Test
  void searchesByKindAndTimeInPages() throws Exception {
    for (String id : List.of("seek-c", "seek-a", "seek-d", "seek-b")) {
      get(tasks.enqueue(Task.of("sought").id(id)));
      Instant submitted = get(tasks.describe(id, Duration.ZERO)).times().submitted();
      await()
          .pollInterval(Duration.ofMillis(2))
          .until(() -> Instant.now().isAfter(submitted.plusMillis(2)));
    }
    TaskSearch sought = TaskSearch.all().kind("sought").limit(2);
    TaskPage first = get(tasks.search(sought));
    TaskPage second = get(tasks.search(sought.after(first.next().orElseThrow())));
    assertEquals(List.of("seek-c", "seek-a"), ids(first));
    assertEquals(List.of("seek-d", "seek-b"), ids(second));
    assertEquals(Optional.empty(), second.next());
    assertEquals(List.of("seek-b", "seek-d"), ids(get(tasks.search(sought.newestFirst()))));

    Instant since = first.tasks().get(1).times().submitted();
    Instant until = second.tasks().get(1).times().submitted();
    assertEquals(
        List.of("seek-a", "seek-d"), ids(get(tasks.search(sought.since(since).until(until)))));
    assertThrows(InvalidTaskException.class, () -> tasks.search(sought.after("seek-a")));
  }

  @Test
  void searchesByTheStartOfAnId() throws Exception {
    for (String id : List.of("star", "start", "start:1", "start:2", "starve")) {
      get(tasks.enqueue(Task.of("started").id(id)));
    }
    TaskSearch start = TaskSearch.all().idPrefix("start").limit(2);
    TaskPage first = get(tasks.search(start));
    TaskPage second = get(tasks.search(start.after(first.next().orElseThrow())));
    assertEquals(List.of("start", "start:1"), ids(first));
    assertEquals(List.of("start:2"), ids(second));
    assertEquals(Optional.empty(), second.next());
    assertEquals(
        List.of("start:2", "start:1"), ids(get(tasks.search(start.kind("started").newestFirst()))));
    assertEquals(List.of(), ids(get(tasks.search(start.kind("echo")))));
    assertThrows(InvalidTaskException.class, () -> start.idPrefix("a b"));
  }

  private static List<String> ids(TaskPage page) {
    return page.tasks().stream().map(task -> task.view().id()).toList();
  }

  @Test
  void describesThePayloadUnlessItWasDropped() throws Exception {
    String large = "x".repeat(5_000);
    get(tasks.submit(Task.of("echo").id("shown-empty")));
    get(tasks.submit(Task.of("echo").id("shown-dropped").payload(large)));
    refusal(tasks.submit(Task.of("fail").id("shown-failed").payload(large)));
    Instant later = Instant.parse("2100-01-01T00:00:00Z");
    get(
        tasks.enqueue(
            Task.of("echo").id("shown-agree").payload("hi").agree(3, 2).notBefore(later)));

    assertEquals(Optional.of(""), payload("shown-empty"));
    assertEquals(Optional.empty(), payload("shown-dropped"));
    assertEquals(Optional.of(large), payload("shown-failed"));
    assertEquals(Optional.of("hi"), payload("shown-agree"));
    TaskDetails.Times waiting = get(tasks.describe("shown-agree", Duration.ZERO)).times();
    assertEquals(Optional.of(later), waiting.notBefore());
    assertEquals(Optional.empty(), waiting.deadline().or(waiting::started).or(waiting::ended));
    TaskDetails.Times ended = get(tasks.describe("shown-empty", Duration.ZERO)).times();
    assertTrue(ended.started().isPresent() && ended.ended().isPresent(), ended::toString);
  }

  private static Optional<String> payload(String id) throws Exception {
    return get(tasks.describe(id, Duration.ZERO)).payload().map(Bytes::asUtf8);
  }

  @Test
  void aSignalCanBeAsLargeAsAPayload() throws Exception {
    byte[] largest = new byte[256 * 1024];
    tasks.handle("relay", context -> CompletableFuture.completedStage(context.signal("data")));
    get(tasks.enqueue(Task.of("relay").id("relay").payload(largest)));
    get(tasks.signal("relay", "data", largest));
    TaskView ended = get(tasks.await("relay", Duration.ofSeconds(60)));
    assertEquals(largest.length, ended.result().orElseThrow().length());
  }

  @Test
  void countsMoreKindsThanFitIntoOneAnswer() throws Exception {
    get(
        tasks.enqueueAll(
            IntStream.range(0, 1_100)
                .mapToObj(i -> Task.of("counted-" + i).group("counted"))
                .toList()));
    get(tasks.cancelGroup("counted"));
    get(tasks.enqueue(Task.of("counted-999")));

    TaskCounts counts = get(tasks.counts());
    List<TaskCounts.Kind> kinds =
        counts.kinds().stream().filter(it -> it.name().startsWith("counted-")).toList();
    assertEquals(1_100, kinds.size());
    assertEquals(new TaskCounts.States(1, 0, 0, 0, 1, 0), kinds.get(1_099).states());
    assertEquals(Duration.ofDays(14), counts.retention().failed().actual());
  }

  @Test
  void callsTheUrlOfAnEndedTaskUntilItAnswers() throws Exception {
    BlockingQueue<String> calls = new LinkedBlockingQueue<>();
    BlockingQueue<String> traces = new LinkedBlockingQueue<>();
    String span = "00-" + "a".repeat(32) + "-" + "b".repeat(16) + "-01";
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/ended",
        call -> {
          String body = new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
          calls.add(body + " " + call.getRequestHeaders().getFirst("Mesh-Signature"));
          traces.add(
              call.getRequestHeaders().getFirst("traceparent")
                  + " "
                  + call.getRequestHeaders().getFirst("tracestate"));
          call.sendResponseHeaders(calls.size() == 1 ? 503 : 204, -1);
          call.close();
        });
    server.start();
    try {
      URI url = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/ended");
      get(tasks.enqueue(Task.of("fail").id("told").notifyUrl(url).traceparent(span, "a=1,b=2")));
      TaskView told = get(tasks.await("told:notify", Duration.ofSeconds(30)));
      assertEquals(TaskStatus.COMPLETED, told.status(), told.toString());
      String expected =
          "{\"id\":\"told\",\"kind\":\"fail\",\"status\":\"failed\"}"
              + " 206b16961fb53b79340cfe4107f57795eebd0cb504870a6763f2bd11c33d89a3";
      assertEquals(List.of(expected, expected), List.copyOf(calls));
      assertEquals(span + " a=1,b=2", traces.peek());
    } finally {
      server.stop(0);
    }
  }

  @Test
  void refusesUrlsOfOtherHosts() {
    Task task = Task.of("echo").notifyUrl(URI.create("https://example.org/ended"));
    String why = refusal(tasks.enqueue(task)).getMessage();
    assertTrue(why.contains("add 'example.org' to mesh.tasks.notify.hosts"), why);
  }

  @Test
  void readsAreStaleAndWritesRefusedWithoutAMajority() throws Exception {
    get(tasks.submit(Task.of("echo").id("seen")));
    Tasks there = tasksOfPeerThat(() -> Optional.of("this peer is read-only"));
    assertEquals(Code.READ_ONLY, refusal(there.enqueue(Task.of("echo"))).code());
    assertEquals(Code.READ_ONLY, refusal(there.cancel("seen")).code());
    assertTrue(get(there.get("seen")).stale());
    TasksException unseen = refusal(there.get("unseen"));
    assertEquals(Code.READ_ONLY, unseen.code());
    assertTrue(unseen.getMessage().contains("unseen"), unseen.getMessage());
  }

  @Test
  void aWaitWithoutAMajorityPausesBeforeItsStaleAnswer() throws Exception {
    get(tasks.enqueue(Task.of("nobodys").id("open")));
    Tasks there = tasksOfPeerThat(() -> Optional.of("this peer is read-only"));
    PeerDoor door = new PeerDoor(there, new Interceptors(), () -> {}, () -> false);
    get(door.glance("open"));

    long began = System.nanoTime();
    assertTrue(get(door.await("open", door.longestWait())).stale());
    assertTrue(System.nanoTime() - began >= Duration.ofMillis(100).toNanos());
  }

  @Test
  void aHandlerGetsNoStaleAnswer() throws Exception {
    get(tasks.submit(Task.of("echo").id("paid")));
    Tasks there = tasksOfPeerThat(() -> Optional.of("this peer is read-only"));
    Tasks.Query all = new Tasks.Query(Optional.empty(), 1, Optional.empty());
    tasks.handle(
        "reader",
        task ->
            CompletableFuture.completedStage(
                Stream.of(
                        there.get("paid"),
                        there.await("paid", Duration.ofMillis(1)),
                        there.list(all))
                    .map(it -> refusal(it).code().name())
                    .collect(Collectors.joining(" "))
                    .getBytes(StandardCharsets.UTF_8)));

    assertEquals(
        Bytes.utf8("READ_ONLY READ_ONLY READ_ONLY"), get(tasks.submit(Task.of("reader"))).value());
    assertTrue(get(there.list(all)).get(0).stale());
  }

  @Test
  void aHandlersWaitGoesOnUntilTheMajorityIsBack() throws Exception {
    get(tasks.submit(Task.of("echo").id("after-the-cut")));
    AtomicReference<String> why = new AtomicReference<>("this peer is read-only");
    Directory directory = Peer.get(app.system()).state().directory();
    LedgerClient ledgers = ledgersOfPeerThat(() -> Optional.ofNullable(why.get()), directory);
    CompletionStage<Duration> rest = ledgers.awaitMajority(Duration.ofHours(1));
    assertFalse(rest.toCompletableFuture().isDone());

    why.set(null);
    assertEquals(59, get(rest).toMinutes());
  }

  private Tasks tasksOfPeerThat(Supplier<Optional<String>> isReadOnly) {
    Directory directory = Peer.get(app.system()).state().directory();
    ReplicatedLog log = ReplicatedLogExtension.get(app.system()).log();
    return new MeshTasks(
        ledgersOfPeerThat(isReadOnly, directory),
        (ledger, query) -> log.query(directory.ledgers().get(ledger), 0, query),
        Peer.get(app.system()).locks(),
        new Handlers(() -> {}, new Interceptors()),
        TaskSettings.of(app.system().settings().config()));
  }

  private LedgerClient ledgersOfPeerThat(
      Supplier<Optional<String>> isReadOnly, Directory directory) {
    TaskActors.Environment minority =
        new TaskActors.Environment(
            null, null, () -> directory, null, null, isReadOnly, null, null, null, null);
    return new TaskActors(minority, TaskSettings.of(app.system().settings().config()))
        .createClient(OpenCalls.get(app.system()), SealGate.get(app.system()));
  }
}
