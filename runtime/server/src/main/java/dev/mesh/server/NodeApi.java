package dev.mesh.server;

import dev.mesh.Mesh;
import dev.mesh.alerts.Alerts;
import dev.mesh.alerts.FailureReport;
import dev.mesh.decision.Decisions;
import dev.mesh.events.MeshEvents;
import dev.mesh.events.PeerMode;
import dev.mesh.groups.link.UnreachableLinks;
import dev.mesh.http.api.ConsensusApi;
import dev.mesh.http.api.JobApi;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.OperationsApi;
import dev.mesh.http.api.RegistryApi;
import dev.mesh.lock.Locks;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Memory;
import dev.mesh.metrics.Metric;
import dev.mesh.metrics.Report;
import dev.mesh.peer.PeerLifecycle;
import dev.mesh.peer.operations.HealthCheck;
import dev.mesh.peer.operations.StopNotes;
import dev.mesh.peer.state.PeerState;
import dev.mesh.peer.status.Diagnoses;
import dev.mesh.peer.status.PbftOverview;
import dev.mesh.persistence.machine.memory.MemoryQuery;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.heartbeat.FailureDetector;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.PeerObservation;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.Tasks;
import dev.mesh.task.calls.MeshTasks;
import dev.mesh.task.calls.WorkLists;
import dev.mesh.task.schedule.Schedules;
import dev.mesh.task.schedule.service.ScheduleClient;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Connects the HTTP server to the peer. The answers come from the current actor system; while there
 * is no actor system, the peer is reported as starting.
 */
final class NodeApi implements MeshApi {
  private static final Set<String> STATUS_WITH_REASON = Set.of("suspect", "failed");

  /** How long a diagnosis is cached. Each diagnosis queries every peer and replica. */
  private static final Duration MAX_DIAGNOSIS_AGE = Duration.ofMillis(250);

  private final PeerServer node;
  private final CachedRead<Diagnosis> diagnoses =
      new CachedRead<>(MAX_DIAGNOSIS_AGE, System::nanoTime);
  private final CachedRead<Optional<TaskCounts>> counts =
      new CachedRead<>(MAX_DIAGNOSIS_AGE, System::nanoTime);
  private final NodeAlerts alerts = new NodeAlerts(this);

  NodeApi(PeerServer node) {
    this.node = node;
  }

  @Override
  public Health health() {
    Optional<Mesh> mesh = node.mesh();
    if (mesh.isEmpty()) {
      return new Health(
          PeerMode.STARTING, node.self().value(), Optional.empty(), Optional.of(node.waitReason()));
    }
    PeerState state = state(mesh.get());
    PeerState.Condition condition = state.condition();
    Optional<String> leader =
        state.group(GroupId.META).flatMap(GroupStatus::leader).map(PeerId::value);
    Optional<String> detail =
        Optional.of(condition.detail())
            .filter(text -> condition.mode() != PeerMode.NORMAL)
            .map(text -> text + closedPort(mesh.get()));
    Optional<String> stop =
        StopNotes.get(mesh.get().system()).first().map(it -> it.what() + "; " + it.remedy());
    return new Health(
        condition.mode(),
        state.self().value(),
        leader,
        Stream.concat(detail.stream(), stop.stream()).reduce((a, b) -> a + "; " + b));
  }

  /** Names a link port that is out of reach, because that may be why the peer does not work. */
  private static String closedPort(Mesh mesh) {
    return UnreachableLinks.get(mesh.system()).findings(mesh.self()).stream()
        .findFirst()
        .map(it -> "; %s; %s".formatted(it.what(), it.remedy()))
        .orElse("");
  }

  @Override
  public Optional<ClassicActorSystemProvider> system() {
    return node.mesh().map(Mesh::system);
  }

  @Override
  public boolean isStaying() {
    return node.mesh()
        .filter(it -> dev.mesh.peer.Peer.get(it.system()).stop().hasBegun())
        .isEmpty();
  }

  @Override
  public MeshEvents events() {
    return node.events();
  }

  @Override
  public Map<Metric, Double> metrics() {
    return node.metrics();
  }

  @Override
  public CompletionStage<Report> report(Duration timeframe) {
    return node.recorder().report(timeframe);
  }

  @Override
  public JobApi jobs() {
    return node.milestones();
  }

  @Override
  public Optional<CompletionStage<List<String>>> optimize() {
    return node.mesh()
        .flatMap(
            mesh ->
                node.lifecycle()
                    .flatMap(PeerLifecycle::operatorServices)
                    .map(services -> new Rewiring(mesh, services.groups()).run()));
  }

  @Override
  public List<Peer> peers() {
    return node.mesh().map(NodeApi::peers).orElse(List.of());
  }

  private static PeerState state(Mesh mesh) {
    return services(mesh).state();
  }

  /** Returns the peer's services, whose answers do not go through the application's threads. */
  private static dev.mesh.peer.Peer services(Mesh mesh) {
    return dev.mesh.peer.Peer.get(mesh.system());
  }

  private static List<Peer> peers(Mesh mesh) {
    return state(mesh).facts().stream().map(facts -> peer(facts, state(mesh))).toList();
  }

  /**
   * Returns a peer's status: "up", "suspect", "failed", "stopped" or "left". An unregistered peer
   * has left, unless it is still joining. The local peer does not monitor itself, and is always
   * reported as up.
   */
  private static String status(PeerFacts facts, PeerState state) {
    PeerId peer = facts.peer();
    Optional<FailureDetector.Health> health = Optional.ofNullable(state.health().get(peer));
    Directory directory = state.directory();
    boolean registered = !directory.isFounded() || directory.peers().containsKey(peer);
    if (!peer.equals(state.self()) && state.hasStopped(peer, facts.version().incarnation())) {
      return registered ? "stopped" : "left";
    }
    if (peer.equals(state.self()) || (registered && health.isEmpty())) {
      return "up";
    }
    return registered || health.equals(Optional.of(FailureDetector.Health.UP))
        ? health.orElseThrow().name().toLowerCase(Locale.ROOT)
        : "left";
  }

  private static String reason(PeerObservation observation) {
    String silent =
        observation
            .silent()
            .map(time -> "; no answer to this peer for %d s".formatted(time.toSeconds()))
            .orElse("");
    return "reported by %s%s".formatted(observation.by(), silent);
  }

  private static Peer peer(PeerFacts facts, PeerState state) {
    Map<String, Double> load = new TreeMap<>();
    load.put("running", (double) facts.load().running());
    load.put("queued", (double) facts.load().queued());
    load.put("slots", (double) facts.load().slots());
    facts.load().cpu().ifPresent(cpu -> load.put("cpu", cpu));
    Optional<PeerObservation> observation = state.healthReport().observation(facts.peer());
    String status = status(facts, state);
    return new Peer(
        facts.peer().value(),
        facts.address(),
        facts.zone(),
        new Liveness(
            status,
            observation.filter(it -> STATUS_WITH_REASON.contains(status)).map(NodeApi::reason),
            observation.flatMap(PeerObservation::latency)),
        facts.capabilities().stream().sorted().toList(),
        load,
        Optional.ofNullable(state.reputations().get(facts.peer()))
            .map(OptionalDouble::of)
            .orElse(OptionalDouble.empty()),
        facts.neighbours().stream().map(PeerId::value).toList());
  }

  @Override
  public Optional<ConsensusApi> consensus() {
    return node.lifecycle()
        .flatMap(PeerLifecycle::operatorServices)
        .flatMap(
            services ->
                node.mesh()
                    .map(mesh -> new NodeConsensus(services, PbftOverview.of(mesh.system()))));
  }

  @Override
  public Optional<CompletionStage<Diagnosis>> diagnose() {
    return node.mesh()
        .flatMap(
            mesh ->
                node.lifecycle()
                    .flatMap(PeerLifecycle::operatorServices)
                    .map(services -> diagnose(mesh, services.healthCheck())));
  }

  /** Returns a recent diagnosis, or a new one if this peer has noticed a change of the mesh. */
  private CompletionStage<Diagnosis> diagnose(Mesh mesh, HealthCheck check) {
    PeerState state = state(mesh);
    return diagnoses.get(
        List.of(
            state.incarnation(),
            state.condition(),
            state.directory(),
            state.health(),
            state.stoppedIncarnations()),
        () -> Diagnoses.make(mesh.system(), check, countsIfQuick()));
  }

  @Override
  public CompletionStage<Optional<TaskCounts>> countsIfQuick() {
    return counts.get(tasks().isPresent(), MeshApi.super::countsIfQuick);
  }

  @Override
  public CompletionStage<Alerts> alerts() {
    return tasks()
        .flatMap(
            it -> node.mesh().map(mesh -> alerts.alerts(it, ScheduleClient.get(mesh.system()))))
        .orElse(CompletableFuture.completedStage(NodeAlerts.WORK_UNKNOWN))
        .thenCombine(alerts.ofLedgers(), Alerts::plus);
  }

  @Override
  public Optional<CompletionStage<FailureReport>> failures() {
    return tasks().map(alerts::failures);
  }

  @Override
  public Optional<RegistryApi> registry() {
    return node.mesh().filter(mesh -> state(mesh).directory().isFounded()).map(NodeRegistry::new);
  }

  @Override
  public Optional<Tasks> tasks() {
    return node.lifecycle().flatMap(PeerLifecycle::tasks);
  }

  @Override
  public Optional<Locks> locks() {
    return tasks().flatMap(ready -> node.mesh()).map(mesh -> services(mesh).locks());
  }

  @Override
  public Optional<Memory> memory(String namespace) {
    return node.mesh().map(mesh -> services(mesh).memory().namespace(namespace));
  }

  @Override
  public Optional<CompletionStage<List<String>>> namespaces(
      NamespaceSearch search, Consistency consistency) {
    MemoryQuery.Namespaces query =
        new MemoryQuery.Namespaces(
            search.prefix(), search.except(), search.after(), search.limit());
    return node.mesh().map(mesh -> services(mesh).memory().namespaces(query, consistency));
  }

  @Override
  public Optional<WorkLists> workLists() {
    return tasks().map(tasks -> ((MeshTasks) tasks).lists());
  }

  @Override
  public Optional<Schedules> schedules() {
    return tasks()
        .flatMap(ready -> node.mesh())
        .map(mesh -> new Schedules(ScheduleClient.get(mesh.system())));
  }

  @Override
  public Optional<Decisions> decisions() {
    return tasks().flatMap(ready -> node.mesh()).map(mesh -> services(mesh).decisions());
  }

  @Override
  public Optional<OperationsApi> operations() {
    return tasks()
        .flatMap(ready -> node.lifecycle())
        .flatMap(PeerLifecycle::operatorServices)
        .flatMap(services -> node.mesh().map(mesh -> NodeOperations.of(mesh, services)));
  }
}
