package dev.mesh.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.ConfigFactory;
import dev.mesh.client.operator.Health;
import dev.mesh.client.operator.PeerInfo;
import dev.mesh.events.MeshEvents;
import dev.mesh.events.PeerMode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.memory.Memory;
import dev.mesh.metrics.Metric;
import dev.mesh.metrics.Report;
import dev.mesh.operator.Operator;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Task;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.Tasks;
import dev.mesh.task.calls.WorkLists;
import dev.mesh.task.schedule.Schedules;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** A real HTTP server over fake tasks, memory and groups, for tests of the routes and commands. */
public final class FakePeer extends ServedPeer implements AutoCloseable {

  private final FakeTasks tasks;
  private final Map<String, FakeMemory> memories;
  private final HttpServer server;
  private static final PeerId SELF = new PeerId("fake");
  private volatile Optional<Schedules> schedules = Optional.empty();
  private volatile PeerMode mode = PeerMode.NORMAL;
  private volatile CountDownLatch blockedDiagnosis; // null unless diagnoses never complete

  private FakePeer(int port, FakeTasks tasks, Map<String, FakeMemory> memories) {
    super(null, SELF, new MeshEvents(3, InstantSource.system()), null);
    this.tasks = tasks;
    this.memories = memories;
    this.server = HttpServer.start(this, settings(port));
  }

  /** Starts a peer that runs {@code echo} and fails all tasks of kind {@code fail}. */
  public static FakePeer start() {
    return start(
        Map.of(
            "echo",
            Task::payload,
            "fail",
            task -> {
              throw new IllegalStateException("it was meant to fail");
            }));
  }

  public static FakePeer start(Map<String, Function<Task, Bytes>> kinds) {
    return start(0, kinds);
  }

  public static FakePeer start(int port, Map<String, Function<Task, Bytes>> kinds) {
    return new FakePeer(port, new FakeTasks(kinds), new ConcurrentHashMap<>());
  }

  /** Starts another peer of the same mesh, with the same tasks and memory. */
  public FakePeer another() {
    return new FakePeer(0, tasks, memories);
  }

  static HttpSettings settings(int port) {
    return new HttpSettings(
        "127.0.0.1",
        port,
        Optional.empty(),
        Optional.empty(),
        4096,
        Duration.ofSeconds(5),
        3,
        4096,
        true);
  }

  public String url() {
    return "http://127.0.0.1:" + port();
  }

  public int port() {
    return server.address().getPort();
  }

  public FakeTasks fakeTasks() {
    return tasks;
  }

  /** Makes diagnoses never complete. Returns a latch that opens when one has started. */
  CountDownLatch blockDiagnoses() {
    CountDownLatch begun = new CountDownLatch(1);
    blockedDiagnosis = begun;
    return begun;
  }

  public void become(PeerMode next) {
    mode = next;
  }

  @Override
  public ClassicActorSystemProvider system() {
    return Streams.SYSTEM;
  }

  /** One actor system runs the watches of all fake peers. It starts at its first use. */
  private static final class Streams {
    static final ActorSystem SYSTEM =
        ActorSystem.create(
            "fake-streams",
            ConfigFactory.parseString(
                    "pekko { daemonic = on, actor.provider = local, library-extensions = [] }")
                .withFallback(ConfigFactory.defaultReference()));
  }

  @Override
  public Map<Metric, Double> metrics() {
    return mode == PeerMode.STARTING ? Map.of() : Map.of(Metric.LATENCY, 2.0);
  }

  @Override
  public CompletionStage<Report> report(Duration timeframe) {
    throw Problem.starting(health());
  }

  @Override
  public CompletionStage<ObjectNode> beginJob(String group) {
    return CompletableFuture.completedStage(JsonResponses.object());
  }

  @Override
  public CompletionStage<ObjectNode> endJob(String group, ObjectNode counts) {
    return CompletableFuture.completedStage(counts);
  }

  @Override
  public PeerMode mode() {
    return mode;
  }

  @Override
  public Health health() {
    List<String> detail = mode == PeerMode.NORMAL ? List.of() : List.of("waiting for 2 of 3 peers");
    return health(mode, Optional.of(SELF), detail);
  }

  @Override
  public CompletionStage<Optional<TaskCounts>> countsIfQuick() {
    return Operator.countsIfQuick(tasksIfStarted());
  }

  @Override
  public WorkLists workLists() {
    throw Problem.starting(health());
  }

  @Override
  public List<PeerInfo> peers() {
    return List.of(
        peer("fake", "up", Optional.empty()),
        peer("other", "suspect", Optional.of("reported by fake")));
  }

  private static PeerInfo peer(String id, String status, Optional<String> why) {
    return new PeerInfo(
        id,
        "127.0.0.1:7600",
        "default",
        status,
        why,
        Optional.of(2.0),
        List.of("gpu"),
        new TreeMap<>(Map.of("queued", 0.0, "cpu", 0.5)),
        Optional.empty(),
        List.of());
  }

  @Override
  protected Optional<Tasks> tasksIfStarted() {
    return mode == PeerMode.STARTING ? Optional.empty() : Optional.of(tasks);
  }

  /** Serves the schedules of a real peer. */
  void serve(Schedules real) {
    schedules = Optional.of(real);
  }

  @Override
  public Schedules schedules() {
    return started(schedules);
  }

  @Override
  public Memory memory(String namespace) {
    tasks();
    return fakeMemory(namespace);
  }

  /** Returns the keys of all namespaces. */
  public Set<String> keysInAllMemories() {
    return memories.values().stream()
        .flatMap(memory -> memory.keys().stream())
        .collect(Collectors.toSet());
  }

  public FakeMemory fakeMemory(String namespace) {
    return memories.computeIfAbsent(namespace, FakeMemory::new);
  }

  @Override
  protected Operator operator() {
    tasks();
    return new FakeOperator();
  }

  /** Returns a healthy diagnosis, or one without quorum if the peer is read-only. */
  @Override
  public CompletionStage<Diagnosis> diagnose() {
    if (blockedDiagnosis != null) {
      blockedDiagnosis.countDown();
      return new CompletableFuture<>();
    }
    Diagnosis diagnosis =
        mode == PeerMode.NORMAL
            ? new Diagnosis(
                Diagnosis.Status.HEALTHY,
                List.of(),
                List.of(),
                Optional.empty(),
                Map.of(new PeerId("fake"), Map.of("hash", 128, "ledgers", 1, "schedules", 16)))
            : new Diagnosis(
                Diagnosis.Status.NO_QUORUM,
                List.of(new Diagnosis.Finding("other does not answer", "start it")),
                List.of(new Diagnosis.Finding("the disk of fake is 90% full", "make room")),
                Optional.of("1 of 2 peers are up"),
                Map.of());
    return operate(started -> CompletableFuture.completedStage(diagnosis));
  }

  @Override
  public void close() {
    server.stop().toCompletableFuture().join();
  }
}
