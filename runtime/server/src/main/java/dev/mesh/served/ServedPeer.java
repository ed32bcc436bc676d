package dev.mesh.served;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.Mesh;
import dev.mesh.agents.Absences;
import dev.mesh.agents.AgentHost;
import dev.mesh.agents.KnownWorkers;
import dev.mesh.alerts.AlertRules;
import dev.mesh.alerts.FailureReport;
import dev.mesh.alerts.Sight;
import dev.mesh.client.Release;
import dev.mesh.client.operator.Alerts;
import dev.mesh.client.operator.Health;
import dev.mesh.client.operator.PeerInfo;
import dev.mesh.clock.MeshClock;
import dev.mesh.decision.Decisions;
import dev.mesh.events.MeshEvents;
import dev.mesh.events.PeerMode;
import dev.mesh.failures.Failures;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.groups.link.UnreachableLinks;
import dev.mesh.http.api.Problem;
import dev.mesh.lock.Locks;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Memory;
import dev.mesh.metrics.Measurement;
import dev.mesh.metrics.Metric;
import dev.mesh.metrics.Report;
import dev.mesh.operator.Operator;
import dev.mesh.operator.PeerViews;
import dev.mesh.peer.Peer;
import dev.mesh.peer.operations.StopNotes;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.machine.memory.MemoryQuery;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.task.KeySpace;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.Tasks;
import dev.mesh.task.calls.MeshTasks;
import dev.mesh.task.calls.WorkLists;
import dev.mesh.task.json.ForeignFields.TagUse;
import dev.mesh.task.schedule.Schedules;
import dev.mesh.task.schedule.service.ScheduleClient;
import dev.mesh.task.values.StoredValues;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * The peer as the routes see it. The answers come from the actor system that {@link #serve} was
 * last given, so the server can outlive an actor system. While the peer starts or replaces its
 * system, a call that needs the mesh throws {@link Problem#starting}. Thread-safe; no call blocks.
 * Tests override calls.
 */
public class ServedPeer implements AgentHost {
  /** How long a diagnosis is cached. Each diagnosis queries every peer and replica. */
  private static final Duration MAX_AGE = Duration.ofMillis(250);

  /** How long the workers are cached. For each read, the leaders count thousands of tasks. */
  private static final Duration WORKERS_MAX_AGE = Duration.ofSeconds(2);

  private final Store store;
  private final MeshEvents events;
  private final Hooks hooks;
  private final MetricRecorder recorder;
  private final Milestones milestones;
  private final ReadOnlyPeriods readOnlyPeriods = new ReadOnlyPeriods();
  private final AlertReaders alertReaders;
  private final CachedRead<Diagnosis> diagnoses = new CachedRead<>(MAX_AGE, System::nanoTime);
  private final CachedRead<Optional<KeySpace>> keySpaces =
      new CachedRead<>(MAX_AGE, System::nanoTime);
  private final CachedRead<Optional<KnownWorkers>> recentWorkers =
      new CachedRead<>(WORKERS_MAX_AGE, System::nanoTime);
  private final CachedRead<Optional<TaskCounts>> counts =
      new CachedRead<>(MAX_AGE, System::nanoTime);

  /** The id changes if the peer was removed from the registry and joins again as a new peer. */
  private volatile PeerId self;

  private volatile Mesh mesh; // null while there is no actor system
  private volatile String waitReason = "the actor system is starting";
  private CompletionStage<Void> recordingStopped; // null until stopRecording

  @SuppressWarnings("this-escape") // the parts only keep the reference
  public ServedPeer(Store store, PeerId self, MeshEvents events, Hooks hooks) {
    this.store = store;
    this.self = self;
    this.events = events;
    this.hooks = hooks;
    this.recorder = new MetricRecorder(this, store);
    this.milestones = new Milestones(this, hooks);
    this.alertReaders = new AlertReaders(this);
    events.subscribe(readOnlyPeriods::onEvent);
  }

  /** Answers from this peer from now on. */
  public void serve(Mesh started) {
    self = started.self();
    mesh = started;
    started.ready().thenAcceptAsync(milestones::onReady, Thread::startVirtualThread);
  }

  /** Reports the peer as starting, with this reason, until the next {@link #serve}. */
  public void suspend(String reason) {
    waitReason = reason;
    mesh = null;
  }

  /** Begins to record the history of the metrics. */
  public void startRecording() {
    recorder.start();
  }

  /**
   * Stops recording metrics. For an orderly stop, the stage completes when the last report is
   * written and the hook {@code before-stop} has ended. Only the first call has an effect.
   */
  public synchronized CompletionStage<Void> stopRecording(boolean isOrderly) {
    if (recordingStopped == null) {
      recordingStopped =
          isOrderly
              ? recorder.writeLastReport().thenCompose(hooks.beforeStop()::run).thenRun(() -> {})
              : CompletableFuture.completedStage(null);
      recorder.stop();
    }
    return recordingStopped;
  }

  /** Returns the peer in the current actor system; empty while there is none. */
  public Optional<Mesh> mesh() {
    return Optional.ofNullable(mesh);
  }

  /** Returns the peer's services, whose answers do not go through the application's threads. */
  private Optional<Peer> peer() {
    return mesh().map(it -> Peer.get(it.system()));
  }

  public PeerMode mode() {
    return mesh().map(Mesh::mode).orElse(PeerMode.STARTING);
  }

  /** Returns whether the peer takes work: it reaches a majority, and has not begun to stop. */
  public boolean isReady() {
    return mode() == PeerMode.NORMAL
        && tasksIfStarted().isPresent()
        && peer().filter(it -> it.stop().hasBegun()).isEmpty();
  }

  /** Returns whether the mesh may change without this peer, so that a wait here learns nothing. */
  public boolean isCutOff() {
    return mode() == PeerMode.READ_ONLY || tasksIfStarted().isEmpty();
  }

  public Health health() {
    Mesh current = mesh;
    if (current == null) {
      return health(PeerMode.STARTING, Optional.empty(), List.of(waitReason));
    }
    PeerState state = Peer.get(current.system()).state();
    PeerState.Condition condition = state.condition();
    List<String> details = new ArrayList<>();
    if (condition.mode() != PeerMode.NORMAL) {
      details.add(condition.detail());
      // A link port that is out of reach may be why the peer does not work.
      UnreachableLinks.get(current.system()).findings(state.self()).stream()
          .findFirst()
          .ifPresent(it -> details.addAll(List.of(it.what(), it.remedy())));
    }
    StopNotes.get(current.system())
        .first()
        .ifPresent(it -> details.addAll(List.of(it.what(), it.remedy())));
    return health(
        condition.mode(), state.group(GroupId.META).flatMap(GroupStatus::leader), details);
  }

  protected final Health health(PeerMode mode, Optional<PeerId> leader, List<String> details) {
    return new Health(
        mode.text(),
        self.value(),
        leader.map(PeerId::value),
        details.stream().reduce((first, second) -> first + "; " + second),
        Optional.of(Release.version()),
        Release.commit());
  }

  /** Returns mesh time; this machine's own time while there is no actor system. */
  @Override
  public Instant now() {
    return mesh().map(it -> MeshClock.get(it.system()).instant()).orElseGet(Instant::now);
  }

  /** Returns all peers that this peer knows, including itself, ordered by id. */
  public List<PeerInfo> peers() {
    return peer().map(it -> PeerViews.peers(it.state())).orElse(List.of());
  }

  /** Returns the latest events that this peer has recorded, across all its actor systems. */
  public MeshEvents events() {
    return events;
  }

  /** Returns the metrics that this peer has measured. Unknown values are absent. */
  public Map<Metric, Double> metrics() {
    return NodeMetrics.of(mesh(), readOnlyPeriods, store);
  }

  /** Returns the {@link #metrics}, with the load that the ledgers know if they answer quickly. */
  public CompletionStage<Measurement> measure() {
    Measurement own = Measurement.of(metrics());
    return workersIfQuick().thenApply(known -> known.map(own::with).orElse(own));
  }

  /** Returns the recent workers and demands; empty below level 4, or without a quick answer. */
  public CompletionStage<Optional<Answer.Workers>> workersIfQuick() {
    return knownWorkersIfQuick().thenApply(known -> known.map(KnownWorkers::all));
  }

  /** Works like {@link #workersIfQuick}, and also tells which workers are absent agents. */
  public CompletionStage<Optional<KnownWorkers>> knownWorkersIfQuick() {
    return Operator.ifQuick(
            tasksIfStarted()
                .filter(any -> isReady())
                .map(tasks -> recentWorkers.get(tasks, () -> readWorkers(tasks))))
        .thenApply(it -> it.flatMap(known -> known));
  }

  CompletionStage<Optional<KnownWorkers>> readWorkers(Tasks tasks) {
    return tasks instanceof MeshTasks it && it.workers().isAvailable()
        ? new Absences(this).workers(it.workers()).thenApply(Optional::of)
        : CompletableFuture.completedStage(Optional.empty());
  }

  /** Reports on this peer's metrics over the last {@code timeframe}. */
  public CompletionStage<Report> report(Duration timeframe) {
    return recorder.report(timeframe);
  }

  /** Records the state of all peers at a job's beginning, runs its hook, and returns the record. */
  public CompletionStage<ObjectNode> beginJob(String group) {
    return milestones.begin(group);
  }

  /** Records a report with the {@code counts} of a job's tasks, runs its hook, and returns it. */
  public CompletionStage<ObjectNode> endJob(String group, ObjectNode counts) {
    return milestones.end(group, counts);
  }

  /** Returns the actor system that runs the peer's streams. */
  public ClassicActorSystemProvider system() {
    return started(mesh()).system();
  }

  protected Optional<Tasks> tasksIfStarted() {
    return peer().flatMap(it -> it.lifecycle().tasks());
  }

  /** Returns tasks whose arguments and answers have references in the place of large values. */
  public Tasks tasks() {
    Tasks tasks = started(tasksIfStarted());
    return tasks instanceof StoredValues it ? it.withReferences() : tasks;
  }

  /** Returns whether the mesh may have peers of 0.3, and so has neither tags nor references. */
  public boolean isBelowLevel2() {
    return tasksIfStarted()
        .filter(
            it -> it instanceof StoredValues values && !Behaviour.LARGE_VALUES.isAt(values.level()))
        .isPresent();
  }

  /** Returns the feature level of the mesh. */
  @Override
  public int featureLevel() {
    return values().level();
  }

  /** Returns whether all peers know a feature; false while this peer starts. */
  public boolean has(Behaviour feature) {
    return tasksIfStarted()
        .filter(it -> it instanceof StoredValues values && feature.isAt(values.level()))
        .isPresent();
  }

  /** Refuses a feature that some peers may not know yet. {@code what} is a plural. */
  public void checkHas(Behaviour needed, String what) {
    if (needed.isAt(values().level())) {
      return;
    } else if (mode() == PeerMode.STARTING) {
      throw Problem.starting(health());
    }
    throw isReady()
        ? Problem.invalid(
            "%s need feature level %d; finish the upgrade first (see 'mesh upgrade')"
                .formatted(what, needed.level()))
        : new Problem(503, "read-only", "this peer reaches no majority; ask another peer");
  }

  /** Returns what becomes of tags and headers that their sender does not insist on. */
  public TagUse tagUse() {
    return tasksIfStarted()
        .map(it -> it instanceof StoredValues values ? TagUse.at(values.level()) : null)
        .orElse(TagUse.IF_VALID);
  }

  public StoredValues values() {
    if (tasks() instanceof StoredValues values) {
      return values;
    }
    throw Problem.starting(health());
  }

  /** Returns the lists of task groups and claimed tasks. */
  public WorkLists workLists() {
    return ((MeshTasks) tasks()).lists();
  }

  public Schedules schedules() {
    return new Schedules(ScheduleClient.get(started(mesh().filter(this::hasTasks)).system()));
  }

  @Override
  public Locks locks() {
    return Peer.get(started(mesh().filter(this::hasTasks)).system()).locks();
  }

  public Decisions decisions() {
    return Peer.get(started(mesh().filter(this::hasTasks)).system()).decisions();
  }

  private boolean hasTasks(Mesh current) {
    return Peer.get(current.system()).lifecycle().tasks().isPresent();
  }

  /**
   * Returns one namespace of the shared memory.
   *
   * @throws dev.mesh.memory.MemoryException if the name is empty or too long
   */
  @Override
  public Memory memory(String namespace) {
    return started(peer()).memory().namespace(namespace);
  }

  /**
   * Lists the namespaces that begin with {@code prefix}, without any check of rights. Shorter names
   * come first.
   *
   * @param except leaves out the namespaces with this prefix
   * @param after the list begins after this name; empty to begin with the first
   */
  @Override
  public CompletionStage<List<String>> namespaces(
      String prefix, Optional<String> except, String after, int limit, Consistency consistency) {
    MemoryQuery.Namespaces query = new MemoryQuery.Namespaces(prefix, except, after, limit);
    return started(peer()).memory().namespaces(query, consistency);
  }

  /** Returns recent counts, as {@link Operator#countsIfQuick} finds them. */
  public CompletionStage<Optional<TaskCounts>> countsIfQuick() {
    Optional<Tasks> tasks = tasksIfStarted();
    return counts.get(tasks.isPresent(), () -> Operator.countsIfQuick(tasks));
  }

  /** Returns the recent space of the keys; empty below level 3, or without a quick answer. */
  public CompletionStage<Optional<KeySpace>> keySpaceIfQuick() {
    return Operator.ifQuick(tasksIfStarted().map(this::keySpace))
        .thenApply(it -> it.flatMap(space -> space));
  }

  CompletionStage<Optional<KeySpace>> keySpace(Tasks tasks) {
    return keySpaces.get(tasks, tasks::keySpace);
  }

  /** Returns a recent diagnosis, or a new one if this peer has noticed a change of the mesh. */
  public CompletionStage<Diagnosis> diagnose() {
    return operate(operator -> {
      PeerState state = started(peer()).state();
      return diagnoses.get(
          List.of(
              state.incarnation(),
              state.condition(),
              state.directory(),
              state.health(),
              state.stoppedIncarnations()),
          () -> operator.diagnose(countsIfQuick()));
    });
  }

  /** Returns the signs that work does not get done. The stage neither hangs nor fails. */
  public CompletionStage<Alerts> alerts(Sight sight) {
    NodeAlerts alerts = alertReaders.of(sight);
    return tasksIfStarted()
        .flatMap(tasks -> mesh().map(it -> alerts.alerts(tasks, ScheduleClient.get(it.system()))))
        .orElse(CompletableFuture.completedStage(NodeAlerts.WORK_UNKNOWN))
        .thenCombine(alerts.ofLedgers(), Alerts::plus)
        .thenApply(alerts.ofSeal()::plus)
        .thenApply(all -> sight.isAll() ? all : AlertRules.forTeam(all));
  }

  /** Groups the newest failed tasks by their errors. */
  public CompletionStage<FailureReport> failures(Sight sight) {
    return alertReaders.of(sight).failures(tasks());
  }

  protected Operator operator() {
    return new Operator(started(mesh()).system());
  }

  /** Runs an operator's command. A refusal fails the stage with its {@link Problem}. */
  public <T> CompletionStage<T> operate(Function<Operator, CompletionStage<T>> command) {
    return CompletableFuture.completedFuture(command)
        .thenCompose(it -> it.apply(operator()))
        .exceptionallyCompose(failure -> CompletableFuture.failedStage(problem(failure)));
  }

  private Throwable problem(Throwable failure) {
    Throwable cause = Failures.unwrap(failure);
    return switch (cause) {
      case Operator.Starting _ -> Problem.starting(health());
      case GroupChangeException refusal ->
          switch (refusal.reason()) {
            case UNKNOWN -> new Problem(404, "unknown", refusal.getMessage());
            case CONFLICT -> new Problem(409, "conflict", refusal.getMessage());
          };
      case ReplicatedLogException refusal ->
          switch (refusal.reason()) {
            case OVERLOADED -> new Problem(429, "too-much", refusal.getMessage());
            case OUTCOME_UNKNOWN -> Problem.outcomeUnknown(refusal.getMessage());
            case UNAVAILABLE, TOO_LARGE -> new Problem(503, "unavailable", refusal.getMessage());
          };
      default -> cause;
    };
  }

  protected final <T> T started(Optional<T> service) {
    return service.orElseThrow(() -> Problem.starting(health()));
  }
}
