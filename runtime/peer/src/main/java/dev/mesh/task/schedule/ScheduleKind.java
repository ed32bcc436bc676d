package dev.mesh.task.schedule;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.persistence.Failures;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.schedule.Schedule.Missed;
import dev.mesh.task.schedule.Schedule.Overlap;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import org.apiguardian.api.API;

/**
 * The built-in kind of task that runs the schedules. Each such task waits in the ledger until its
 * scheduled time. It then submits two tasks: first its successor, which waits for the next
 * scheduled time, and then the user's task. Both ids are derived from the scheduled times, so it
 * does no harm if this handler runs twice. The chain ends when the schedule is removed or replaced.
 */
@API(status = API.Status.INTERNAL)
public final class ScheduleKind implements TaskHandler {
  public static final String NAME = "schedule";

  /** A scheduled time counts as missed after this delay. */
  private static final Duration LATE = Duration.ofMinutes(1);

  private final Tasks tasks;
  private final Schedules schedules;
  private final InstantSource clock;

  public ScheduleKind(Tasks tasks, Schedules schedules) {
    this(tasks, schedules, InstantSource.system());
  }

  ScheduleKind(Tasks tasks, Schedules schedules, InstantSource clock) {
    this.tasks = tasks;
    this.schedules = schedules;
    this.clock = clock;
  }

  @Override
  public CompletionStage<byte[]> handle(TaskContext context) throws Exception {
    String result = run(Link.read(context.payload()));
    return CompletableFuture.completedStage(result.getBytes(UTF_8));
  }

  /** Submits the tasks for one scheduled time, and returns a description of what was done. */
  String run(Link link) throws Exception {
    Optional<StoredSchedule> schedule =
        get(schedules.find(link.schedule())).filter(it -> it.chain() == link.chain());
    return schedule.isEmpty() ? "the schedule has ended" : run(link, schedule.get());
  }

  private String run(Link link, StoredSchedule schedule) throws Exception {
    Times times = schedule.times();
    Instant clockTime = clock.instant();
    Instant now = clockTime.isAfter(link.time()) ? clockTime : link.time();
    Instant due = schedule.missed() == Missed.ALL ? link.time() : times.latest(link.time(), now);
    boolean skipped =
        (schedule.missed() == Missed.NONE && Duration.between(due, now).compareTo(LATE) > 0)
            || (schedule.overlap() == Overlap.SKIP && isOpen(link.latest()));
    String id = link.schedule() + ":" + due;
    Optional<Instant> next = times.after(due);
    if (next.isPresent()) {
      submit(link.next(next.get(), skipped ? Optional.empty() : Optional.of(id)).task());
    }
    if (skipped) {
      return "left out " + id;
    }
    submit(schedule.task(id, now));
    return "submitted " + id;
  }

  private boolean isOpen(Optional<String> task) throws Exception {
    try {
      return task.isPresent() && !get(tasks.get(task.get())).status().terminal();
    } catch (TasksException e) {
      if (e.code() == Code.NOT_FOUND || e.code() == Code.GONE) {
        return false;
      }
      throw e;
    }
  }

  /** Submits a task, unless a task already exists for the same scheduled time. */
  private void submit(Task task) throws Exception {
    try {
      get(tasks.enqueue(task));
    } catch (TasksException e) {
      if (e.code() != Code.CONFLICT && e.code() != Code.GONE) {
        throw e;
      }
    }
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    try {
      return stage.toCompletableFuture().get();
    } catch (ExecutionException e) {
      throw Failures.unwrap(e) instanceof Exception cause ? cause : e;
    }
  }
}
