package dev.mesh.alerts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.operator.Alert;
import dev.mesh.client.operator.Alerts;
import dev.mesh.http.FakeTasks;
import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.task.KeySpace;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.json.Answers;
import dev.mesh.task.schedule.rules.LateSchedule;
import dev.mesh.task.schedule.rules.Run;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AlertRulesTest {
  private static final Instant NOW = Instant.parse("2030-01-01T12:00:00Z");
  private static final List<Long> NONE_ENDED = Collections.nCopies(60, 0L);
  private static final List<Long> MANY_ENDED = Collections.nCopies(60, 50L);
  private static final List<Long> LEVEL = hour(minute -> 1100);

  private static TaskCounts.Kind kind(String name, int running, int waitSeconds) {
    return new TaskCounts.Kind(
        name,
        new TaskCounts.States(1100, running, 0, 0, 0, 0),
        TaskCounts.Totals.NONE,
        Duration.ofSeconds(waitSeconds),
        0,
        0);
  }

  private static List<Long> hour(IntToLongFunction open) {
    return IntStream.range(0, 60).mapToLong(open).boxed().toList();
  }

  private static List<Alert> alerts(WaitingKind kind, Demand... demands) {
    return AlertRules.ofKinds(List.of(kind), List.of(demands)).listed();
  }

  private static List<String> busy(int waitSeconds, IntToLongFunction open) {
    var kind = new WaitingKind(kind("mail", 4, waitSeconds), false, true, hour(open), MANY_ENDED);
    return alerts(kind).stream().map(Alert::what).toList();
  }

  @Test
  void aShortWaitIsNotSuspect() {
    var counts = new TaskCounts(List.of(kind("a", 0, 9), kind("b", 0, 10)), FakeTasks.RETENTION);
    assertEquals(List.of(kind("b", 0, 10)), AlertRules.suspects(counts));
  }

  @Test
  void namesAKindThatNobodyHandlesOnceAndQuotesIt() {
    assertEquals(
        List.of(
            new Alert(
                Alert.UNHANDLED,
                "-x",
                "nobody handles kind '-x': 1100 tasks wait",
                "start a peer or a worker with a handler for it, or cancel the tasks on the live page; 'mesh tasks --kind=-x --status queued' lists them")),
        alerts(new WaitingKind(kind("-x", 0, 600), false, false, hour(it -> it), NONE_ENDED)));
  }

  @Test
  void aPausedKindRaisesAnAlertOnlyWhileItGrows() {
    TaskCounts.Kind mail = kind("mail", 0, 600);
    assertEquals(List.of(), alerts(new WaitingKind(mail, true, false, LEVEL, NONE_ENDED)));
    assertEquals(
        "the kind is paused; end the pause: mesh resume mail",
        alerts(new WaitingKind(mail, true, true, hour(it -> it), NONE_ENDED)).get(0).remedy());
  }

  @Test
  void aKindStandsStillIfItsWorkersTakeNothing() {
    TaskCounts.Kind mail = kind("mail", 0, 60);
    assertEquals(
        "kind 'mail' stands still: 1100 tasks wait, and none runs",
        alerts(new WaitingKind(mail, false, true, LEVEL, NONE_ENDED)).get(0).what());
    assertEquals(List.of(), alerts(new WaitingKind(mail, false, true, LEVEL, MANY_ENDED)));
  }

  private static Demand demand(String capability, int running, int workers, int waitSeconds) {
    return new Demand(
        "mail",
        List.of(capability),
        running,
        3,
        false,
        waitSeconds * 1000L,
        workers,
        workers,
        "of " + capability);
  }

  @Test
  void findsTasksThatNoWorkerCanTakeWhileTheirKindRuns() {
    var kind = new WaitingKind(kind("mail", 4, 60), false, true, LEVEL, MANY_ENDED);
    assertEquals(
        List.of(
            "no worker can take 6 tasks of kind 'mail'; the oldest asks for [gpu], and waits because of gpu"),
        alerts(kind, demand("arm", 0, 0, 10), demand("gpu", 0, 0, 60)).stream()
            .map(Alert::what)
            .toList());
    assertEquals(List.of(), alerts(kind, demand("new", 0, 0, 9), demand("busy", 1, 1, 60)));
    assertEquals(1, alerts(kind, demand("drained", 1, 0, 60)).size());
  }

  @Test
  void raisesOneAlertForEachCause() {
    var grows = new WaitingKind(kind("mail", 4, 60), false, true, hour(it -> it), MANY_ENDED);
    Demand unserved = demand("gpu", 0, 0, 60);
    assertEquals(
        List.of(Alert.UNHANDLED), alerts(grows, unserved).stream().map(Alert::type).toList());
    List<Alert> both = alerts(grows, unserved, demand("load", 4, 1, 60));
    assertEquals(List.of(Alert.UNHANDLED, Alert.BACKLOG), both.stream().map(Alert::type).toList());
    assertTrue(both.get(1).what().endsWith("waits because of load"));
  }

  private static WorkerView worker(String instance, WorkerView.Health health, boolean isDrained) {
    return new WorkerView(
        new WorkerName("w", instance, true),
        List.of(),
        1,
        0,
        0,
        0,
        0,
        true,
        isDrained,
        Stream.of("mail", "pay")
            .map(it -> new WorkerView.Kind(it, 0, 9, 9, health, "no disk\nat line 3"))
            .toList());
  }

  @Test
  void namesAFailingWorkerOnceUntilItIsDrained() {
    List<WorkerView> workers =
        List.of(
            worker("a", WorkerView.Health.RESTING, false),
            worker("b", WorkerView.Health.FAILING, false),
            worker("c", WorkerView.Health.FAILING, true),
            worker("d", WorkerView.Health.CRASHING, false));
    assertEquals(
        List.of(
            "worker w@b rests, because it fails at kind 'mail' and 1 other kind while others do not: no disk",
            "workers of kind 'mail' start, take tasks and crash, again and again; the latest time, no disk"),
        AlertRules.ofWorkers(workers).listed().stream().map(Alert::what).toList());
  }

  @Test
  void findsSteadyGrowthAndBurstsThatPileUp() {
    assertEquals(
        List.of("the backlog of kind 'mail' grows: from 550 to 590 open tasks in 4 minutes"),
        busy(60, minute -> 10L * minute));
    assertEquals(
        List.of("the backlog of kind 'mail' grows: from 1050 to 3050 open tasks in 40 minutes"),
        busy(600, minute -> 1000L * (minute / 10 + 1) - 50L * minute));
  }

  @Test
  void ignoresABatchThatDrainsAndGrowthWithoutAWait() {
    for (int start : List.of(10, 30, 56, 58, 59)) {
      assertEquals(List.of(), busy(3000, minute -> minute < start ? 0 : 9000 - 10L * minute));
    }
    assertEquals(List.of(), busy(59, minute -> 10L * minute));
  }

  @Test
  void countsTheAlertsBeyondTheBound() {
    var kind = new WaitingKind(kind("a", 0, 10), false, false, LEVEL, NONE_ENDED);
    Alerts alerts = AlertRules.ofKinds(Collections.nCopies(30, kind), List.of());
    assertEquals(List.of(25, 5), List.of(alerts.listed().size(), alerts.more()));
  }

  @Test
  void namesTheTaskThatHoldsUpASchedule() {
    Run skipped = new Run(NOW.toEpochMilli(), "", Run.Outcome.SKIPPED, "");
    Alerts alerts =
        AlertRules.ofSchedules(List.of(new LateSchedule("-s", skipped, Optional.of("-s:1"))), 3);
    assertTrue(alerts.listed().get(0).remedy().endsWith(": mesh cancel -- -s:1"));
    assertEquals(2, alerts.more());
  }

  @Test
  void reportsOnlyNewFailuresWithTheirCommonestError() {
    List<FailedTask> tasks =
        List.of(
            FailedTask.of("a", "mail", NOW, "no address", false),
            FailedTask.of("b", "mail", NOW.minusSeconds(1), "port 25 is closed\nat Smtp", false),
            FailedTask.of("c", "mail", NOW.minusSeconds(2), "port 587 is closed\nat Smtp", false),
            FailedTask.of("d", "print", NOW.minusSeconds(900), "no ink", false));
    FailureSample sample = new FailureSample(tasks, Map.of("mail", 3L, "print", 1L));
    assertEquals(
        List.of(
            "3 tasks of kind 'mail' failed in the last 15 minutes, 2 of them like this: port 25 is closed"),
        AlertRules.ofFailures(sample, NOW).listed().stream().map(Alert::what).toList());
  }

  @Test
  void advisesARetryOnlyForFailuresThatAreNotPermanent() {
    FailedTask permanent = FailedTask.of("-a", "mail", NOW, "no address", true);
    FailedTask curable = FailedTask.of("b", "mail", NOW, "port 25 is closed", false);

    assertTrue(remedy(curable).endsWith(": mesh retry --all --kind mail"));
    assertTrue(remedy(permanent).endsWith("to see an input: mesh task -- -a"));
    assertTrue(remedy(permanent, curable).contains("cannot help 1 of the tasks"));
    assertTrue(remedy(permanent, curable).endsWith(": mesh retry b"));
  }

  @Test
  void saysThatARetryLeavesOutSomeTasksWithAKey() {
    String remedy = remedy(FailedTask.of("k~a", "mail", NOW, "port 25 is closed", false, true));

    assertTrue(remedy.contains("--kind mail; that leaves out the tasks that have passed"), remedy);
  }

  @Test
  void countsTheBlockedKeysThatItDoesNotList() {
    Alerts alerts =
        AlertRules.ofKeys(
            new Answers.BlockedKeys(
                101, Collections.nCopies(100, new Answers.BlockedKey("-k", "-k~a"))));

    assertEquals(101, alerts.count());
    assertEquals(Alerts.MAX_OF_TYPE, alerts.listed().size());
    assertTrue(alerts.listed().get(0).remedy().endsWith(": mesh skip -- '-k~a'"));
  }

  private static String remedy(FailedTask... tasks) {
    FailureSample sample = new FailureSample(List.of(tasks), Map.of("mail", (long) tasks.length));
    return AlertRules.ofFailures(sample, NOW).listed().get(0).remedy();
  }

  @Test
  void keysThatTakeMuchSpaceAreAnAlert() {
    assertEquals(List.of(), AlertRules.ofKeySpace(new KeySpace(1, 9, 0, 0, 0.79, false)).listed());
    assertEquals(
        "the keys have 300 states of 74 MiB and 1 blocked head of 97 KiB: 120% of the space for tasks",
        AlertRules.ofKeySpace(new KeySpace(300, 74 << 20, 1, 100_000, 1.2, false))
            .listed()
            .get(0)
            .what());
  }
}
