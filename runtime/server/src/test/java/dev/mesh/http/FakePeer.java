package dev.mesh.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.ConfigFactory;
import dev.mesh.decision.Decisions;
import dev.mesh.events.MeshEvents;
import dev.mesh.events.PeerMode;
import dev.mesh.http.api.ConsensusApi;
import dev.mesh.http.api.JobApi;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.OperationsApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.api.RegistryApi;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.lock.Locks;
import dev.mesh.memory.Memory;
import dev.mesh.metrics.Metric;
import dev.mesh.metrics.Report;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import dev.mesh.task.schedule.Schedules;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** A real HTTP server over fake tasks, memory and groups, for tests of the routes and commands. */
public final class FakePeer implements MeshApi, JobApi, AutoCloseable {

  private final FakeTasks tasks;
  private final Map<String, FakeMemory> memories;
  private final HttpServer server;
  private final MeshEvents events = new MeshEvents(3, InstantSource.system());
  private volatile Optional<Schedules> schedules = Optional.empty();
  private volatile PeerMode mode = PeerMode.NORMAL;
  private volatile CountDownLatch blockedDiagnosis; // null unless diagnoses never complete

  private FakePeer(int port, FakeTasks tasks, Map<String, FakeMemory> memories) {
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
        4096);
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
  public Optional<ClassicActorSystemProvider> system() {
    return Optional.of(Streams.SYSTEM);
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
  public MeshEvents events() {
    return events;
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
  public Optional<CompletionStage<List<String>>> optimize() {
    return Optional.empty();
  }

  @Override
  public JobApi jobs() {
    return this;
  }

  @Override
  public CompletionStage<ObjectNode> begin(String group) {
    return CompletableFuture.completedStage(JsonResponses.object());
  }

  @Override
  public CompletionStage<ObjectNode> end(String group, ObjectNode counts) {
    return CompletableFuture.completedStage(counts);
  }

  @Override
  public Health health() {
    Optional<String> detail =
        mode == PeerMode.NORMAL ? Optional.empty() : Optional.of("waiting for 2 of 3 peers");
    return new Health(mode, "fake", Optional.of("fake"), detail);
  }

  @Override
  public List<Peer> peers() {
    return List.of(
        peer("fake", "up", Optional.empty()),
        peer("other", "suspect", Optional.of("reported by fake")));
  }

  private static Peer peer(String id, String status, Optional<String> why) {
    return new Peer(
        id,
        "127.0.0.1:7600",
        "default",
        new Liveness(status, why, Optional.of(Duration.ofMillis(2))),
        List.of("gpu"),
        Map.of("queued", 0.0, "cpu", 0.5),
        OptionalDouble.empty(),
        List.of());
  }

  @Override
  public Optional<Tasks> tasks() {
    return mode == PeerMode.STARTING ? Optional.empty() : Optional.of(tasks);
  }

  /** Serves the schedules of a real peer. */
  void serve(Schedules real) {
    schedules = Optional.of(real);
  }

  @Override
  public Optional<Schedules> schedules() {
    return schedules;
  }

  @Override
  public Optional<Decisions> decisions() {
    return Optional.empty();
  }

  @Override
  public Optional<Locks> locks() {
    return Optional.empty();
  }

  @Override
  public Optional<Memory> memory(String namespace) {
    return mode == PeerMode.STARTING ? Optional.empty() : Optional.of(fakeMemory(namespace));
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
  public Optional<ConsensusApi> consensus() {
    return mode == PeerMode.STARTING ? Optional.empty() : Optional.of(new FakeConsensus());
  }

  /** Returns a healthy diagnosis, or one without quorum if the peer is read-only. */
  @Override
  public Optional<CompletionStage<Diagnosis>> diagnose() {
    if (blockedDiagnosis != null) {
      blockedDiagnosis.countDown();
      return Optional.of(new CompletableFuture<>());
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
    return mode == PeerMode.STARTING
        ? Optional.empty()
        : Optional.of(CompletableFuture.completedStage(diagnosis));
  }

  @Override
  public Optional<RegistryApi> registry() {
    return mode == PeerMode.STARTING ? Optional.empty() : Optional.of(new FakeRegistry());
  }

  @Override
  public void close() {
    server.stop().toCompletableFuture().join();
  }

  @Override
  public Optional<OperationsApi> operations() {
    return Optional.empty();
  }
}
