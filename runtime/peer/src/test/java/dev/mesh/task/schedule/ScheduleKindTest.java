package dev.mesh.task.schedule;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.http.FakeMemory;
import dev.mesh.http.FakeTasks;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.schedule.Schedule.Missed;
import dev.mesh.task.schedule.Schedule.Overlap;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/**
 * Tests schedules. A schedule is a chain of tasks ("links"), each of which waits for one scheduled
 * time. The test takes the role of the ledger and runs these tasks.
 */
class ScheduleKindTest {
  private final FakeTasks tasks = new FakeTasks(Map.of("echo", Task::payload));
  private Instant now = Instant.parse("2026-01-01T00:30:00Z");
  private final InstantSource clock = () -> now;
  private final Schedules schedules =
      new Schedules(tasks, new FakeMemory(Schedules.NAMESPACE), clock);
  private final ScheduleKind kind = new ScheduleKind(tasks, schedules, clock);

  private void put(Schedule schedule) {
    schedules.put(schedule).toCompletableFuture().join();
  }

  private static Schedule hourly(String taskKind) {
    return Schedule.of("backup", "0 * * * *", Task.of(taskKind).payload("x"));
  }

  /** Runs the task that waits for {@code hour}, at {@code time}. */
  private String run(int hour, String time) throws Exception {
    now = at(time);
    Instant waitsFor = at("%02d:00:00".formatted(hour));
    Task link =
        tasks.submitted().stream()
            .filter(task -> task.timing().notBefore().equals(Optional.of(waitsFor)))
            .reduce((earlier, latest) -> latest) // of the latest chain
            .orElseThrow();
    return kind.run(Link.read(link.payload().toArray()));
  }

  private static Instant at(String time) {
    return Instant.parse("2026-01-01T" + time + "Z");
  }

  /** Returns the hours for which the schedule has made a task. */
  private List<Integer> made() {
    return tasks.submitted().stream()
        .map(Task::id)
        .filter(id -> id.startsWith("backup:2026-01-01T"))
        .map(id -> Integer.valueOf(id.substring(18, 20)))
        .toList();
  }

  @Test
  void eachTimeMakesOneTaskEvenIfItsHandlerRunsTwice() throws Exception {
    put(hourly("echo"));
    run(1, "01:00:00");
    run(1, "01:00:05");
    run(2, "02:00:00");
    assertEquals(List.of(1, 2), made());
  }

  @Test
  void afterAPauseRunsTheLatestOrAllOrNoneOfTheMissedTimes() throws Exception {
    put(hourly("echo"));
    run(1, "05:30:00");
    assertEquals(List.of(5), made());

    put(hourly("echo").missed(Missed.ALL));
    run(6, "08:30:00");
    run(7, "08:30:00");
    assertEquals(List.of(5, 6, 7), made());

    put(hourly("echo").missed(Missed.NONE));
    run(9, "11:30:00");
    run(12, "12:00:30");
    assertEquals(List.of(5, 6, 7, 12), made());
  }

  @Test
  void canLeaveOutATimeWhileTheTaskOfAnEarlierOneIsOpen() throws Exception {
    put(hourly("slow").overlap(Overlap.SKIP)); // a kind that the fake never ends
    run(1, "01:00:00");
    run(2, "02:00:00");
    run(3, "03:00:00");
    assertEquals(List.of(1), made());
    tasks.cancel("backup:2026-01-01T01:00:00Z").toCompletableFuture().join();
    run(4, "04:00:00");
    assertEquals(List.of(1, 4), made());
  }

  @Test
  void aRemovedOrReplacedScheduleEnds() throws Exception {
    put(hourly("echo"));
    now = now.plusSeconds(1);
    put(Schedule.of("backup", "0 3 * * *", Task.of("echo")));
    assertEquals("the schedule has ended", run(1, "01:00:00"));
    assertTrue(schedules.remove("backup").toCompletableFuture().join());
    assertEquals("the schedule has ended", run(3, "03:00:00"));
    assertEquals(List.of(), made());
  }

  @Test
  void theSameScheduleGoesOnIfItIsPutAgain() throws Exception {
    put(hourly("echo"));
    now = at("01:00:01"); // the task that waits for 01:00 has not run yet
    put(hourly("echo"));
    run(1, "01:00:02");
    assertEquals(List.of(1), made());
  }

  @Test
  void aScheduleWithoutItsFirstTaskStartsWhenItIsPutAgain() throws Exception {
    tasks.failWith(new TasksException(Code.UNAVAILABLE, "no majority"), 1);
    assertThrows(CompletionException.class, () -> put(hourly("echo")));
    now = now.plusSeconds(1);
    put(hourly("echo"));
    run(1, "01:00:00");
    assertEquals(List.of(1), made());
  }

  @Test
  void aScheduleCanBeReadAgain() {
    Schedule schedule = hourly("echo").overlap(Overlap.SKIP).missed(Missed.ALL);
    put(schedule);
    Schedule read = schedules.list().toCompletableFuture().join().get(0);
    assertEquals(Overlap.SKIP, read.overlap());
    assertEquals(Missed.ALL, read.missed());
    assertEquals("0 * * * *", read.when());
    assertEquals("x", read.task().payload().asUtf8());
  }

  @Test
  void refusesATaskWithATimeOfItsOwn() {
    Task task = Task.of("echo").notBefore(Instant.EPOCH);
    assertThrows(InvalidTaskException.class, () -> Schedule.of("backup", "0 * * * *", task));
  }
}
