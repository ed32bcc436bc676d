package dev.mesh.protocols.tasks.turns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.ledger.Limit;
import dev.mesh.protocols.tasks.ledger.Serial;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Judges what users can see of the tasks after each entry. It knows the manual's rules for keys and
 * limits, and nothing of how a ledger keeps them.
 */
final class TurnsOracle {

  /** A run of a handler. */
  static final class Run {
    final TaskRecord task;
    final Job job;
    final long at;

    /** The state that the run has sent with its result. */
    Optional<String> nextState = Optional.empty();

    boolean hasReported;
    boolean isApplied;

    Run(TaskRecord task, Job job, long at) {
      this.task = task;
      this.job = job;
      this.at = at;
    }

    long token() {
      return task.award().orElseThrow().token();
    }

    boolean isCleanup() {
      return task.steps().has("cancel:");
    }
  }

  private final Ledgers ledgers;
  private final List<Job> jobs;
  private final Set<String> met;

  final List<Run> runs = new ArrayList<>();
  final Set<String> skipped = new HashSet<>();

  /** The entry in which each task was first seen. */
  final Map<String, Long> seenAt = new LinkedHashMap<>();

  private final Map<String, String> states = new HashMap<>();
  private final Map<String, Long> changedAt = new HashMap<>();

  /** The latest run of each key, and of each task. */
  private final Map<String, Run> owners = new HashMap<>();

  private final Map<String, Run> latest = new HashMap<>();

  /** The tasks that were retried before their first run, and so have joined their queue again. */
  final Set<String> retried = new HashSet<>();

  private long entries;
  private long restoredAt;

  TurnsOracle(Ledgers ledgers, List<Job> jobs, Set<String> met) {
    this.ledgers = ledgers;
    this.jobs = jobs;
    this.met = met;
  }

  void restored() {
    restoredAt = ledgers.now;
  }

  private TaskRecord find(String id) {
    return ledgers.find(id).orElseThrow(() -> new AssertionError(id + " is lost"));
  }

  private static boolean is(Status status, TaskRecord task) {
    return task.end().filter(it -> it.status() == status).isPresent();
  }

  private static Optional<String> entry(TaskRecord task, String name) {
    return task.steps().find(name).map(it -> it.result().asUtf8());
  }

  private static boolean isStandIn(TaskRecord task) {
    return task.steps().has("call:");
  }

  void afterEntry() {
    entries++;
    owners.forEach(this::applyState);
    List<TaskRecord> tasks = ledgers.tasks();
    tasks.forEach(it -> seenAt.putIfAbsent(it.id(), entries));
    for (TaskRecord task : tasks) {
      Run last = latest.get(task.id());
      if (task.isHeld() && (last == null || last.token() != task.award().orElseThrow().token())) {
        started(new Run(task, Job.of(task, jobs), task.award().orElseThrow().at()));
      }
    }
    checkLimits(tasks);
    checkRivals(tasks);
    for (String key : Job.KEYS) {
      checkState(
          key,
          ledgers.of(key).state.keys().view(key, ledgers.of(key).state.stamp()).state().asUtf8());
    }
  }

  // ---- keys

  /** Only the run that completes a task, or continues it, changes the state. */
  private void applyState(String key, Run run) {
    TaskRecord task = find(run.task.id());
    boolean counts =
        task.award().orElseThrow().token() == run.token()
            && (is(Status.COMPLETED, task) || Job.hasContinued(task) != Job.hasContinued(run.task));
    if (counts && !run.isApplied && !run.isCleanup() && run.nextState.isPresent()) {
      run.isApplied = true;
      states.put(key, run.nextState.get());
      changedAt.put(key, task.end().map(End::at).orElse(run.at));
    }
  }

  private void checkState(String key, String found) {
    if (key.equals(Job.FLEETING) && found.isEmpty() && !states.getOrDefault(key, "").isEmpty()) {
      assertTrue(ledgers.now >= changedAt.get(key) + Job.TTL_MILLIS, "the state has gone early");
      met.add("expired state");
      states.remove(key);
    }
    assertTrue(
        states.getOrDefault(key, "").equals(found),
        () -> "the state of %s is '%.200s', not '%.200s'".formatted(key, found, states.get(key)));
  }

  private void started(Run run) {
    String id = run.task.id();
    assertFalse(
        isStandIn(run.task) || run.task.steps().has("superseded:"), () -> id + " must not run");
    assertTrue(run.isCleanup() || run.at >= run.job.notBefore(), () -> id + " starts early");
    if (run.isCleanup()) {
      checkChildIsOver(run);
    }
    run.job
        .key()
        .ifPresent(
            key -> {
              Run before = owners.put(key, run);
              if (before != null && !before.task.id().equals(id)) {
                checkHasLetGo(before, run);
              }
              if (!run.isCleanup()) {
                checkState(key, entry(run.task, "key:").orElseThrow());
                checkOrder(run);
              }
            });
    latest.put(id, run);
    runs.add(run);
  }

  private void checkHasLetGo(Run before, Run next) {
    TaskRecord task = find(before.task.id());
    String why = "%s starts beside %s".formatted(next.task.id(), task.id());
    if (Job.hasContinued(task) != Job.hasContinued(before.task)) {
      met.add("continued head");
      return;
    }
    End end = task.end().orElseThrow(() -> new AssertionError(why));
    if (end.status() == Status.FAILED) {
      boolean isAttached = task.content().readSpec().serial().orElseThrow().isAttached();
      assertTrue(
          end.isPermanent() || isAttached || skipped.contains(task.id()),
          why + ", which has failed");
      met.add(
          end.isPermanent() ? "permanent failure" : isAttached ? "failed child" : "skipped head");
    } else if (end.status() != Status.COMPLETED) {
      boolean mayWork =
          !before.hasReported
              && task.award().orElseThrow().token() == before.token()
              && task.award().orElseThrow().state() == TaskRecord.Award.State.HELD;
      assertTrue(!mayWork || next.at >= end.at() + 30_000, why + ", whose run has not reported");
      met.add(mayWork ? "silent run" : "stopped head");
      Optional<TaskRecord> cleanup =
          entry(task, "cleanup:").filter(it -> !it.equals(next.task.id())).map(this::find);
      boolean hadPassed =
          task.tries().notes().stream().anyMatch(it -> it.text().equals("for good"))
              || skipped.contains(task.id())
              || task.content().readSpec().serial().orElseThrow().isAttached();
      assertTrue(
          hadPassed || cleanup.filter(TaskRecord::isOpen).isEmpty(),
          why + ", which has yet to clean up");
    }
  }

  /**
   * No task that was due at once waits, if it was accepted earlier, or submitted earlier by the
   * same peer.
   */
  private void checkOrder(Run run) {
    String id = run.task.id();
    if (latest.containsKey(id)) {
      return;
    }
    for (TaskRecord other : ledgers.tasks()) {
      Job job = Job.of(other, jobs);
      boolean waits =
          other.isOpen()
              && other.award().isEmpty()
              && !isStandIn(other)
              && !other.steps().has("cancel:")
              && !other.steps().has("superseded:");
      if (waits
          && job.key().equals(run.job.key())
          && job.notBefore() == 0
          && !retried.contains(other.id())
          && job.peer() >= 0) {
        assertFalse(seenAt.get(other.id()) < seenAt.get(id), () -> id + " overtakes " + other.id());
      }
    }
  }

  /**
   * Checks that a peer's task was accepted only after its earlier ones of the key that are accepted
   * at all.
   */
  void checkOrderOfPeers(Set<String> accepted) {
    for (Job early : jobs) {
      for (Job late : jobs.subList(early.number() + 1, jobs.size())) {
        if (early.key().isPresent()
            && early.key().equals(late.key())
            && early.peer() == late.peer()
            && accepted.contains(early.id())
            && accepted.contains(late.id())) {
          assertTrue(
              seenAt.get(early.id()) <= seenAt.get(late.id()),
              () -> late.id() + " is accepted before " + early.id());
          assertTrue(
              early.notBefore() != 0
                  || firstRun(late.id()) < 0
                  || firstRun(early.id()) < firstRun(late.id())
                  || retried.contains(early.id()),
              () -> late.id() + " runs before " + early.id());
        }
      }
    }
  }

  private int firstRun(String id) {
    return IntStream.range(0, runs.size())
        .filter(it -> runs.get(it).task.id().equals(id))
        .findFirst()
        .orElse(-1);
  }

  /** A key and a kind have one open singleton, and one debounced task that has not started. */
  private void checkRivals(List<TaskRecord> tasks) {
    Set<List<Object>> found = new HashSet<>();
    for (TaskRecord task : tasks) {
      Job job = Job.of(task, jobs);
      boolean counts =
          job.mode() == Serial.Mode.SINGLETON
              || (job.mode() == Serial.Mode.DEBOUNCE && task.award().isEmpty());
      if (counts
          && job.peer() >= 0
          && task.isOpen()
          && !task.steps().has("superseded:")
          && !task.steps().has("cancel:")) {
        assertTrue(
            found.add(List.of(job.key(), job.kind(), job.mode())),
            () -> task.id() + " has a rival");
      }
    }
  }

  // ---- limits

  private void checkLimits(List<TaskRecord> tasks) {
    for (Limit limit : Job.LIMITS) {
      long used =
          limit.isRate()
              ? runs.stream()
                  .filter(
                      it ->
                          it.job.limits().contains(limit)
                              && it.at >= restoredAt
                              && it.at > ledgers.now - limit.perMillis())
                  .count()
              : tasks.stream()
                  .filter(it -> it.isHeld() && Job.of(it, jobs).limits().contains(limit))
                  .count();
      assertTrue(used <= limit.max(), () -> used + " tasks use " + limit);
    }
  }

  // ---- children

  private void checkChildIsOver(Run cleanup) {
    String parent = entry(cleanup.task, "cancel:").orElseThrow();
    boolean isInTime = cleanup.at < cleanup.task.submittedAt() + 600_000;
    if (!cleanup.job.isChildDetached() && isInTime && !Job.hasContinued(cleanup.task)) {
      ledgers
          .find(parent + ":child")
          .flatMap(it -> entry(it, "call:"))
          .flatMap(ledgers::find)
          .ifPresent(
              child -> {
                met.add("clean-up behind a keyed child");
                assertFalse(
                    child.isOpen(),
                    () -> "the clean-up of %s overtakes %s".formatted(parent, child.id()));
                List<String> names =
                    cleanup.task.steps().finished().stream().map(Steps.Step::name).toList();
                if (is(Status.COMPLETED, child) && !names.contains("failed:child:child")) {
                  met.add("completed child of a cancelled parent");
                  assertTrue(
                      names.subList(0, names.indexOf("cancel:")).contains("child:child"),
                      () -> parent + " takes a completed child for cancelled");
                }
              });
    }
  }

  /** Checks the ends of all tasks. */
  void checkEnds() {
    for (String id : seenAt.keySet()) {
      TaskRecord task = find(id);
      Job job = Job.of(task, jobs);
      entry(task, "superseded:")
          .map(this::find)
          .ifPresent(
              other -> {
                met.add(job.mode().name());
                Job rival = Job.of(other, jobs);
                assertEquals(
                    List.of(job.key(), job.kind(), job.mode()),
                    List.of(rival.key(), rival.kind(), rival.mode()),
                    id);
                assertTrue(task.award().isEmpty() && !is(Status.COMPLETED, task), id);
              });
      entry(task, "call:")
          .flatMap(ledgers::find)
          .filter(any -> !is(Status.FAILED, task))
          .ifPresent(
              child -> {
                End end = child.end().orElseThrow();
                assertEquals(
                    List.of(end.status(), end.output()),
                    task.end().map(it -> List.of(it.status(), it.output())).orElseThrow(),
                    id);
              });
      String error = task.end().orElseThrow().output().asUtf8();
      Stream.of("may be a deadlock", "tasks wait for the key")
          .filter(error::contains)
          .forEach(met::add);
    }
    assertEquals("", states.getOrDefault(Job.FLEETING, ""), "the state outlives its time");
  }
}
