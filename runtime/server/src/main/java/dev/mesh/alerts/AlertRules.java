package dev.mesh.alerts;

import dev.mesh.client.operator.Alert;
import dev.mesh.client.operator.Alerts;
import dev.mesh.client.operator.KeySpaceText;
import dev.mesh.protocols.Plural;
import dev.mesh.protocols.ShellWords;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import dev.mesh.task.KeySpace;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskView;
import dev.mesh.task.json.Answers;
import dev.mesh.task.schedule.rules.LateSchedule;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Decides what deserves an {@link Alert}, and words it. The rules keep no state, so every peer
 * gives the same answer, also to the first question. {@link LateSchedule} has the rule for
 * schedules.
 */
public final class AlertRules {
  /** The shortest wait that may raise an alert. It gives a worker the time to start. */
  private static final Duration GRACE = Duration.ofSeconds(10);

  private static final int STANDSTILL_MINUTES = 1;

  /** A backlog grows if it has grown in two periods in a row. The long ones even out bursts. */
  private static final List<Integer> PERIODS_MINUTES = List.of(20, 2);

  private static final Duration NEW_FAILURE = Duration.ofMinutes(15);
  private static final int MAX_ERROR_CHARS = 120;

  private static final Map<String, String> FOR_TEAMS =
      Map.of(
          Alert.SEALED, "the mesh is sealed for a final backup",
          Alert.STALLED_LEDGER, "a ledger makes no progress, so its tasks wait",
          Alert.KEY_SPACE, "the keys of all teams take most of the space for tasks");

  private AlertRules() {}

  /**
   * Returns an alert for each ledger that makes no progress, from the findings by ledger number.
   */
  public static Alerts ofLedgers(Map<Integer, Finding> stalls) {
    List<Alert> all = new ArrayList<>();
    new TreeMap<>(stalls)
        .forEach((ledger, it) ->
            all.add(new Alert(Alert.STALLED_LEDGER, ledger.toString(), it.what(), it.remedy())));
    return Alerts.first(all);
  }

  /** Reports a mesh that has stopped for a final backup. */
  public static Alerts ofSeal(MeshSeal seal) {
    return Alerts.first(
        seal.finding().map(it -> new Alert(Alert.SEALED, "mesh", it.what(), it.remedy())).stream()
            .toList());
  }

  /** Words the alerts of the whole mesh for a team. Their details may name the work of others. */
  public static Alerts forTeam(Alerts all) {
    return new Alerts(
        all.listed().stream().map(AlertRules::withoutDetails).toList(),
        all.more(),
        all.unchecked());
  }

  private static Alert withoutDetails(Alert alert) {
    return Optional.ofNullable(FOR_TEAMS.get(alert.type()))
        .map(what -> new Alert(alert.type(), alert.subject(), what, "tell the mesh's operator"))
        .orElse(alert);
  }

  /** Returns the kinds that {@link #ofKinds} may complain of, those with most waiting first. */
  public static List<TaskCounts.Kind> suspects(TaskCounts counts) {
    return counts.kinds().stream()
        .filter(it -> it.oldestWait().compareTo(GRACE) >= 0)
        .sorted(Comparator.comparingLong(it -> -it.states().queued()))
        .toList();
  }

  /**
   * Finds the {@link #suspects} that nobody handles, that stand still, or whose backlog grows.
   *
   * @param demands the demands of all kinds; empty below level 4
   */
  public static Alerts ofKinds(List<WaitingKind> kinds, List<Demand> demands) {
    Map<String, List<Demand>> byKind =
        demands.stream()
            .filter(it -> it.oldestWaitMillis() >= GRACE.toMillis())
            .sorted(Comparator.comparingLong(it -> -it.oldestWaitMillis()))
            .collect(Collectors.groupingBy(Demand::kind));
    List<Alert> unhandled = new ArrayList<>();
    List<Alert> backlogs = new ArrayList<>();
    for (WaitingKind kind : kinds) {
      List<Demand> own =
          kind.isPaused() ? List.of() : byKind.getOrDefault(kind.counts().name(), List.of());
      Optional<Alert> nobody = unhandled(kind).or(() -> unserved(own));
      nobody.ifPresent(unhandled::add);
      // Beside tasks without a worker, a backlog is a second cause only if other tasks wait, too.
      Optional<Demand> served = own.stream().filter(it -> !isUnserved(it)).findFirst();
      if (nobody.isEmpty() || (kind.hasWorkers() && served.isPresent())) {
        standstill(kind)
            .or(() -> growth(kind))
            .map(it -> withReason(it, served))
            .ifPresent(backlogs::add);
      }
    }
    return Alerts.first(unhandled).plus(Alerts.first(backlogs));
  }

  private static boolean isUnserved(Demand demand) {
    return demand.workers() == 0;
  }

  private static Alert withReason(Alert alert, Optional<Demand> demand) {
    String what =
        alert.what() + demand.map(it -> "; the next task waits because " + it.why()).orElse("");
    return new Alert(alert.type(), alert.subject(), what, alert.remedy());
  }

  /** Finds the tasks that none of their kind's workers can take. The oldest demand comes first. */
  private static Optional<Alert> unserved(List<Demand> ofKind) {
    List<Demand> all = ofKind.stream().filter(AlertRules::isUnserved).toList();
    if (all.isEmpty()) {
      return Optional.empty();
    }
    Demand oldest = all.get(0);
    String what =
        "no worker can take %s%s of kind '%s'; the oldest %swaits because %s"
            .formatted(
                all.stream().anyMatch(Demand::isAtLeast) ? "at least " : "",
                Plural.of(all.stream().mapToLong(Demand::due).sum(), "task"),
                oldest.kind(),
                oldest.capabilities().isEmpty()
                    ? ""
                    : "asks for %s, and ".formatted(oldest.capabilities()),
                oldest.why());
    String remedy =
        "start a worker that can take the tasks, end a drain, or cancel the tasks; 'mesh workers' lists the workers, and %s the tasks"
            .formatted(list(oldest.kind(), "queued"));
    return Optional.of(new Alert(Alert.UNHANDLED, oldest.kind(), what, remedy));
  }

  private static Optional<Alert> unhandled(WaitingKind kind) {
    if (kind.hasWorkers() || kind.isPaused() || kind.counts().states().running() > 0) {
      return Optional.empty();
    }
    String name = kind.counts().name();
    String start =
        name.equals("exec")
            ? "start a peer with --allow-exec"
            : "start a peer or a worker with a handler for it";
    return Optional.of(
        new Alert(
            Alert.UNHANDLED,
            name,
            "nobody handles kind '%s': %s".formatted(name, waiting(kind)),
            "%s, or cancel the tasks on the live page; %s lists them"
                .formatted(start, list(name, "queued"))));
  }

  /** Finds a kind whose workers take nothing. */
  private static Optional<Alert> standstill(WaitingKind kind) {
    if (kind.isPaused()
        || kind.counts().oldestWait().toMinutes() < STANDSTILL_MINUTES
        || kind.counts().states().running() > 0
        || kind.endedWithin(STANDSTILL_MINUTES) > 0) {
      return Optional.empty();
    }
    String name = kind.counts().name();
    return Optional.of(
        new Alert(
            Alert.BACKLOG,
            name,
            "kind '%s' stands still: %s, and none runs".formatted(name, waiting(kind)),
            "add a worker that can take them; %s says why they wait"
                .formatted(list(name, "queued"))));
  }

  private static Optional<Alert> growth(WaitingKind kind) {
    String name = kind.counts().name();
    String remedy =
        kind.isPaused()
            ? "the kind is paused; end the pause: mesh resume " + ShellWords.operand(name)
            : "add workers or slots, or submit less; %s says why the tasks wait"
                .formatted(list(name, "queued"));
    return PERIODS_MINUTES.stream()
        .filter(period -> 2 * kind.counts().oldestWait().toMinutes() >= period)
        .filter(period -> kind.openBefore(0) > kind.openBefore(period))
        .filter(period -> kind.openBefore(period) > kind.openBefore(2 * period))
        .findFirst()
        .map(period ->
            "the backlog of kind '%s' grows: from %d to %d open tasks in %d minutes"
                .formatted(name, kind.openBefore(2 * period), kind.openBefore(0), 2 * period))
        .map(what -> new Alert(Alert.BACKLOG, name, what, remedy));
  }

  private static String waiting(WaitingKind kind) {
    return Plural.of(kind.counts().states().queued(), "task waits", "tasks wait");
  }

  private static String list(String kind, String status) {
    return "'mesh tasks %s --status %s'".formatted(ShellWords.option("--kind", kind), status);
  }

  /** Names each worker that fails its probes or is in a crash loop, unless it is drained. */
  public static Alerts ofWorkers(List<WorkerView> workers) {
    return Alerts.first(
        workers.stream()
            .filter(it -> !it.isDrained())
            .flatMap(it -> crashing(it).or(() -> failing(it)).stream())
            .toList());
  }

  private static Optional<Alert> crashing(WorkerView worker) {
    String remedy =
        "see the end of its log for the cause, such as too little memory; if one task causes it, cancel that task";
    return worker.kinds().stream()
        .filter(it -> it.health() == WorkerView.Health.CRASHING)
        .findFirst()
        .map(it ->
            "workers of kind '%s' start, take tasks and crash, again and again; the latest time, %s"
                .formatted(it.kind(), oneLine(it.lastError())))
        .map(what -> new Alert(Alert.FAILING_WORKER, worker.id().text(), what, remedy));
  }

  private static Optional<Alert> failing(WorkerView worker) {
    List<WorkerView.Kind> kinds =
        worker.kinds().stream().filter(it -> it.health() == WorkerView.Health.FAILING).toList();
    if (kinds.isEmpty()) {
      return Optional.empty();
    }
    String what =
        "%s %s rests, because it fails at kind '%s'%s while others do not: %s"
            .formatted(
                worker.id().isOutside() ? "worker" : "peer",
                worker.id().text(),
                kinds.get(0).kind(),
                kinds.size() == 1 ? "" : " and " + Plural.of(kinds.size() - 1, "other kind"),
                oneLine(kinds.get(0).lastError()));
    String remedy =
        "fix the cause there, and it gets its tasks back by itself; or stop or drain it; 'mesh workers' shows its failures";
    return Optional.of(new Alert(Alert.FAILING_WORKER, worker.id().text(), what, remedy));
  }

  /** Words the stuck tasks. */
  public static Alerts ofStuck(List<TaskView> tasks) {
    return Alerts.first(tasks.stream().map(AlertRules::stuck).toList());
  }

  private static Alert stuck(TaskView task) {
    return new Alert(
        Alert.STUCK_TASK,
        task.id(),
        "task '%s' is stuck, with work that is neither finished nor undone: %s"
            .formatted(task.id(), oneLine(task.error().orElse(""))),
        "retry it, supply an outcome, or terminate it; for the commands: mesh task --why "
            + ShellWords.operand(task.id()));
  }

  /** Words the blocked keys. */
  public static Alerts ofKeys(Answers.BlockedKeys blocked) {
    List<Alert> first =
        blocked.keys().stream().limit(Alerts.MAX_OF_TYPE).map(AlertRules::blocked).toList();
    return new Alerts(first, (int) blocked.count() - first.size(), List.of());
  }

  /** Warns of states and blocked heads that take much of the disk. */
  public static Alerts ofKeySpace(KeySpace keys) {
    if (keys.usedShare() < TaskCounts.Kind.NEARLY_FULL) {
      return Alerts.NONE;
    }
    String remedy =
        keys.stateBytes() >= keys.blockedBytes()
            ? "delete states, give their tasks a keyTtl, or add space; 'mesh serial --largest' lists the keys"
            : "retry or skip the failed tasks, or add space; 'mesh serial' lists them";
    return Alerts.first(
        List.of(
            new Alert(Alert.KEY_SPACE, "keys", "the keys have " + KeySpaceText.of(keys), remedy)));
  }

  private static Alert blocked(Answers.BlockedKey it) {
    return new Alert(
        Alert.BLOCKED_KEY,
        it.key(),
        "key '%s' is blocked: its task '%s' has failed, and no later one runs"
            .formatted(it.key(), it.head()),
        "fix the cause, and then: mesh retry %1$s; or, if it is stuck, end it: mesh terminate %1$s; or else go on without that task: mesh skip %1$s"
            .formatted(ShellWords.operand(it.head())));
  }

  /**
   * Words the late schedules.
   *
   * @param count the number of all late schedules, of which {@code first} are the first
   */
  public static Alerts ofSchedules(List<LateSchedule> first, int count) {
    return new Alerts(
        first.stream().map(AlertRules::late).toList(), count - first.size(), List.of());
  }

  private static Alert late(LateSchedule schedule) {
    String name = ShellWords.operand(schedule.name());
    String run = "its run of " + Instant.ofEpochMilli(schedule.run().time());
    String task = ShellWords.operand(schedule.lastTask().orElse(""));
    return switch (schedule.run().outcome()) {
      case SKIPPED ->
          late(
              schedule,
              "%s and all later ones were skipped, because an earlier task had not ended"
                  .formatted(run),
              "see what that task does with 'mesh task %s', or end it: mesh cancel %s"
                  .formatted(task, task));
      case MISSED ->
          late(schedule, run + " was missed", "to make up for it: mesh schedule run " + name);
      case REFUSED ->
          late(
              schedule,
              "%s was refused: %s".formatted(run, oneLine(schedule.run().error())),
              "fix the cause, which 'mesh schedule show %s' has in full, and then: mesh schedule run %s"
                  .formatted(name, name));
      case PENDING, SUBMITTED ->
          late(
              schedule,
              "the mesh has not accepted the task for " + run,
              "make room for tasks of its kind, and the run goes on by itself; 'mesh schedule show %s' names the kind"
                  .formatted(name));
    };
  }

  private static Alert late(LateSchedule schedule, String why, String remedy) {
    String what = "schedule '%s' is late: %s".formatted(schedule.name(), why);
    return new Alert(Alert.LATE_SCHEDULE, schedule.name(), what, remedy);
  }

  /**
   * Finds the kinds with tasks that have failed lately, and have not been run again. Leaves out the
   * proxies, which repeat the failures of keyed children.
   */
  public static Alerts ofFailures(FailureSample sample, Instant now) {
    Instant since = now.minus(NEW_FAILURE);
    return Alerts.first(
        sample.tasks().stream()
            .filter(it -> it.ended().isAfter(since) && !it.kind().equals(ChildProxies.KIND))
            .collect(Collectors.groupingBy(FailedTask::kind, TreeMap::new, Collectors.toList()))
            .values()
            .stream()
            .sorted(Comparator.comparingInt(it -> -it.size()))
            .map(recent -> failures(recent, sample))
            .toList());
  }

  private static Alert failures(List<FailedTask> recent, FailureSample sample) {
    String kind = recent.get(0).kind();
    List<FailureGroup> groups = FailureGroup.allOf(recent);
    String what =
        "%s%s of kind '%s' failed in the last %d minutes%s: %s"
            .formatted(
                sample.hasAllOf(kind) ? "" : "at least ",
                Plural.of(recent.size(), "task"),
                kind,
                NEW_FAILURE.toMinutes(),
                groups.size() == 1 ? "" : ", %d of them like this".formatted(groups.get(0).count()),
                oneLine(groups.get(0).error()));
    String remedy = list(kind, "failed") + " lists the errors; " + afterFailures(kind, recent);
    return new Alert(Alert.FAILURES, kind, what, remedy);
  }

  /** Advises a retry only for tasks whose handler has not ruled it out. */
  private static String afterFailures(String kind, List<FailedTask> tasks) {
    List<FailedTask> curable = tasks.stream().filter(it -> !it.isPermanent()).toList();
    if (curable.size() == tasks.size()) {
      String ofKeys =
          tasks.stream().anyMatch(FailedTask::hasKey)
              ? "; that leaves out the tasks that have passed their keys on, for which 'mesh retry ID' names the way"
              : "";
      return "fix the cause, and then: mesh retry --all "
          + ShellWords.option("--kind", kind)
          + ofKeys;
    } else if (curable.isEmpty()) {
      return "the handler says that a retry cannot help, so submit corrected tasks, or change the handler; to see an input: mesh task "
          + ShellWords.operand(tasks.get(0).id());
    }
    return "the handler says that a retry cannot help %d of the tasks; for the others, fix the cause, and then run them again on the live page, or one by one: mesh retry %s"
        .formatted(tasks.size() - curable.size(), ShellWords.operand(curable.get(0).id()));
  }

  private static String oneLine(String error) {
    String line = error.strip().lines().findFirst().orElse("");
    return line.codePointCount(0, line.length()) <= MAX_ERROR_CHARS
        ? line
        : line.substring(0, line.offsetByCodePoints(0, MAX_ERROR_CHARS)) + "...";
  }
}
