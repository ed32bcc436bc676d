package dev.mesh.served;

import dev.mesh.agents.KnownWorkers;
import dev.mesh.alerts.AlertRules;
import dev.mesh.alerts.FailureReport;
import dev.mesh.alerts.FailureSample;
import dev.mesh.alerts.RetentionAlerts;
import dev.mesh.alerts.RiskRules;
import dev.mesh.alerts.Sight;
import dev.mesh.alerts.WaitingKind;
import dev.mesh.client.operator.Alert;
import dev.mesh.client.operator.Alerts;
import dev.mesh.client.operator.PeerInfo;
import dev.mesh.peer.Peer;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.Tasks;
import dev.mesh.task.calls.ActivityReads;
import dev.mesh.task.json.Answers;
import dev.mesh.task.schedule.rules.LateSchedule;
import dev.mesh.task.schedule.service.Reply;
import dev.mesh.task.schedule.service.ScheduleClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Reads the facts for the {@link AlertRules}, within one {@link Sight}. It reads only on demand,
 * and callers share the reads, so more open pages cost no more reads. Thread-safe.
 */
final class NodeAlerts {
  private static final Duration MAX_AGE = Duration.ofSeconds(10);

  /** How long a status waits for the facts, after it has the counts. */
  private static final long TIMEOUT_MILLIS = 1_000;

  private static final int MAX_KINDS = 300;

  /** The most late schedules of the mesh among which a team finds its own. */
  private static final int MAX_LATE = 200;

  /** The failed tasks are read again at once when their number has changed by this factor. */
  private static final double FAILED_STEP = 1.02;

  /** Leaves all those types unchecked whose facts come from the ledgers. */
  static final Alerts WORK_UNKNOWN =
      Alerts.unknown(
          Alert.UNHANDLED,
          Alert.STUCK_TASK,
          Alert.BLOCKED_KEY,
          Alert.WAITING_FOR_FIX,
          Alert.KEY_SPACE,
          Alert.DELETED_EARLY,
          Alert.RETENTION_AT_RISK,
          Alert.LONG_HISTORY,
          Alert.SLOW_STOP,
          Alert.FAILING_WORKER,
          Alert.BACKLOG,
          Alert.LATE_SCHEDULE,
          Alert.FAILURES);

  private record KindFacts(Map<String, KindActivity> activity, List<String> paused) {}

  private final ServedPeer mesh;
  private final Sight sight;
  private final CachedRead<KindFacts> kinds = new CachedRead<>(MAX_AGE, System::nanoTime);
  private final CachedRead<Optional<KnownWorkers>> workers =
      new CachedRead<>(MAX_AGE, System::nanoTime);
  private final CachedRead<Reply.Late> schedules = new CachedRead<>(MAX_AGE, System::nanoTime);
  private final CachedRead<FailureSample> failures = new CachedRead<>(MAX_AGE, System::nanoTime);

  private final CachedRead<Answers.BlockedKeys> keys = new CachedRead<>(MAX_AGE, System::nanoTime);

  private final CachedRead<Alerts> stuck = new CachedRead<>(MAX_AGE, System::nanoTime);
  private final CachedRead<List<Answer.AtRisk>> risks = new CachedRead<>(MAX_AGE, System::nanoTime);

  NodeAlerts(ServedPeer mesh, Sight sight) {
    this.mesh = mesh;
    this.sight = sight;
  }

  /** Reads the seal from this peer's directory. */
  Alerts ofSeal() {
    return mesh.mesh()
        .map(it -> AlertRules.ofSeal(Peer.get(it.system()).state().directory().seal()))
        .orElse(Alerts.NONE);
  }

  /** Finds the stalled ledgers. The facts come from the peers, so no ledger has to answer. */
  CompletionStage<Alerts> ofLedgers() {
    return mesh.diagnose()
        .thenApply(it -> AlertRules.ofLedgers(it.stalls()))
        .exceptionally(failure -> Alerts.unknown(Alert.STALLED_LEDGER));
  }

  CompletionStage<Alerts> alerts(Tasks tasks, ScheduleClient client) {
    return mesh.countsIfQuick()
        .thenCompose(counts ->
            counts
                .map(it -> alerts(tasks, client, it))
                .orElse(CompletableFuture.completedStage(WORK_UNKNOWN)))
        .exceptionally(failure -> WORK_UNKNOWN);
  }

  private CompletionStage<Alerts> alerts(Tasks tasks, ScheduleClient client, TaskCounts counts) {
    CompletionStage<Alerts> late =
        schedules
            .get(client, () -> client.late(sight.isAll() ? Alerts.MAX_OF_TYPE : MAX_LATE))
            .thenApply(this::ofSchedules);
    CompletionStage<Alerts> space =
        mesh.keySpace(tasks).thenApply(it -> it.map(AlertRules::ofKeySpace).orElse(Alerts.NONE));
    CompletionStage<Alerts> failed =
        sample(tasks, counts).thenApply(it -> AlertRules.ofFailures(it, mesh.now()));
    List<TaskCounts.Kind> suspects =
        AlertRules.suspects(sight.narrow(counts)).stream().limit(MAX_KINDS).toList();
    CompletionStage<KnownWorkers> known =
        workers
            .get(namesOf(suspects), () -> mesh.readWorkers(tasks))
            .thenApply(it -> it.orElse(KnownWorkers.NONE));

    CompletionStage<Alerts> failing = known.thenApply(this::ofWorkers);
    return ifQuick(ofKinds(tasks, suspects, known), Alert.UNHANDLED, Alert.BACKLOG)
        .thenCombine(ifQuick(failing, Alert.FAILING_WORKER), Alerts::plus)
        .thenCombine(ifQuick(ofStuck(tasks, counts), Alert.STUCK_TASK), Alerts::plus)
        .thenCombine(ifQuick(ofKeys(counts), Alert.BLOCKED_KEY), Alerts::plus)
        .thenCombine(ifQuick(space, Alert.KEY_SPACE), Alerts::plus)
        .thenCombine(
            ifQuick(
                ofRisks(counts),
                Alert.WAITING_FOR_FIX,
                Alert.DELETED_EARLY,
                Alert.RETENTION_AT_RISK,
                Alert.LONG_HISTORY,
                Alert.SLOW_STOP),
            Alerts::plus)
        .thenCombine(ifQuick(late, Alert.LATE_SCHEDULE), Alerts::plus)
        .thenCombine(ifQuick(failed, Alert.FAILURES), Alerts::plus);
  }

  private Alerts ofSchedules(Reply.Late all) {
    if (sight.isAll()) {
      return AlertRules.ofSchedules(all.first(), all.count());
    }
    List<LateSchedule> own = all.first().stream().filter(it -> sight.has(it.name())).toList();
    return AlertRules.ofSchedules(own.stream().limit(Alerts.MAX_OF_TYPE).toList(), own.size())
        .plus(all.count() > all.first().size() ? Alerts.unknown(Alert.LATE_SCHEDULE) : Alerts.NONE);
  }

  private CompletionStage<Alerts> ofStuck(Tasks tasks, TaskCounts counts) {
    long failed = counts.kinds().stream().mapToLong(it -> it.states().failed()).sum();
    return failed == 0
        ? CompletableFuture.completedStage(Alerts.NONE)
        : stuck.get(failed, () -> readStuck(tasks));
  }

  /** No index has stuck tasks by kind. Beyond one page of them, a team finds only its own ids. */
  private CompletionStage<Alerts> readStuck(Tasks tasks) {
    TaskSearch all = TaskSearch.all().limit(Tasks.MAX_LIST);
    return tasks
        .searchStuck(all)
        .thenCompose(page ->
            sight.isAll() || page.next().isEmpty()
                ? CompletableFuture.completedStage(stuckIn(page))
                : tasks
                    .searchStuck(all.idPrefix(sight.prefix()))
                    .thenApply(own -> stuckIn(own).plus(Alerts.unknown(Alert.STUCK_TASK))));
  }

  private Alerts stuckIn(TaskPage page) {
    return AlertRules.ofStuck(
        page.tasks().stream().filter(sight::hasTask).map(TaskDetails::view).toList());
  }

  private CompletionStage<Alerts> ofRisks(TaskCounts counts) {
    boolean hasOpenTasks =
        counts.kinds().stream().anyMatch(it -> it.states().queued() + it.states().running() > 0);
    return risks
        .get(hasOpenTasks, () -> mesh.workLists().risks())
        .thenApply(it -> RiskRules.of(it, sight, mesh.now()).plus(RetentionAlerts.of(it, sight)));
  }

  /** Only a failed task can block a key. */
  private CompletionStage<Alerts> ofKeys(TaskCounts counts) {
    if (!sight.isAll() && !mesh.has(Behaviour.TEAM_BACKLOGS)) {
      return CompletableFuture.completedStage(Alerts.unknown(Alert.BLOCKED_KEY));
    }
    long failed = counts.kinds().stream().mapToLong(it -> it.states().failed()).sum();
    return failed == 0
        ? CompletableFuture.completedStage(Alerts.NONE)
        : keys.get(failed, () -> mesh.workLists().blockedKeys(sight.prefix()))
            .thenApply(AlertRules::ofKeys);
  }

  private static CompletionStage<Alerts> ifQuick(CompletionStage<Alerts> found, String... types) {
    return found
        .exceptionally(failure -> Alerts.unknown(types))
        .toCompletableFuture()
        .completeOnTimeout(Alerts.unknown(types), TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }

  private Alerts ofWorkers(KnownWorkers known) {
    Set<String> peers = PeerInfo.presentAmong(mesh.peers());
    return AlertRules.ofWorkers(
        known.all().workers().stream()
            .filter(it -> it.id().isOutside() || peers.contains(it.id().name()))
            .map(sight::narrow)
            .toList());
  }

  private static List<String> namesOf(List<TaskCounts.Kind> kinds) {
    return kinds.stream().map(TaskCounts.Kind::name).sorted().toList();
  }

  private CompletionStage<Alerts> ofKinds(
      Tasks tasks, List<TaskCounts.Kind> suspects, CompletionStage<KnownWorkers> known) {
    if (suspects.isEmpty()) {
      return CompletableFuture.completedStage(Alerts.NONE);
    }
    List<String> names = namesOf(suspects);
    Set<String> peers = PeerInfo.presentAmong(mesh.peers());
    return kinds
        .get(names, () -> readKinds(tasks, names))
        .thenCombine(
            known,
            (facts, listed) ->
                AlertRules.ofKinds(
                    suspects.stream().map(it -> waiting(it, facts, peers, listed)).toList(),
                    listed.all().demands()));
  }

  private static CompletionStage<KindFacts> readKinds(Tasks tasks, List<String> names) {
    return Stages.each(
            Stages.lots(names, KindActivity.MAX_KINDS), ((ActivityReads) tasks)::activity)
        .thenApply(all ->
            all.stream()
                .flatMap(List::stream)
                .collect(Collectors.toMap(KindActivity::kind, it -> it)))
        .thenCombine(tasks.paused(), KindFacts::new);
  }

  /** An idle ledger keeps the bids of peers that have gone, so only {@code peers} count. */
  private static WaitingKind waiting(
      TaskCounts.Kind kind, KindFacts facts, Set<String> peers, KnownWorkers known) {
    boolean hasDrained =
        known.all().workers().stream()
            .filter(WorkerView::isDrained)
            .flatMap(it -> it.kinds().stream())
            .anyMatch(it -> it.kind().equals(kind.name()));
    KindActivity activity = known.withoutAbsent(facts.activity().get(kind.name()));
    return new WaitingKind(
        kind,
        facts.paused().contains(kind.name()),
        hasDrained
            || activity.workers().stream()
                .anyMatch(it -> it.isOutside() || peers.contains(it.name())),
        activity.openByMinute(),
        activity.hour().stream().map(it -> it.completed() + it.failed()).toList());
  }

  CompletionStage<FailureReport> failures(Tasks tasks) {
    return mesh.countsIfQuick()
        .thenCompose(quick -> quick.map(CompletableFuture::completedStage).orElseGet(tasks::counts))
        .thenCompose(counts -> sample(tasks, counts))
        .thenApply(FailureReport::of);
  }

  private CompletionStage<FailureSample> sample(Tasks tasks, TaskCounts counts) {
    return failures.get(
        List.of(failedStep(counts), failedStep(sight.narrow(counts))),
        () -> FailureSample.read(tasks, counts, sight));
  }

  private static long failedStep(TaskCounts counts) {
    long failed = counts.kinds().stream().mapToLong(it -> it.states().failed()).sum();
    return (long) (Math.log1p((double) failed) / Math.log(FAILED_STEP));
  }
}
