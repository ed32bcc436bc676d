package dev.mesh.task.schedule;

import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MismatchException;
import dev.mesh.persistence.Failures;
import dev.mesh.persistence.serialization.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The schedules of the mesh.
 *
 * <pre>{@code
 * mesh.schedules().put(Schedule.of("nightly", "0 3 * * *", Task.of("backup")));
 * }</pre>
 *
 * <p>The mesh submits one task for each scheduled time, even if peers fail. The task's id is the
 * schedule's name, a colon and the time. To run a callback at set times, register a handler and
 * schedule a task of its kind. Thread-safe.
 */
public final class Schedules {
  /** The namespace of the shared memory that has the schedules, by name. */
  public static final String NAMESPACE = "mesh-schedules";

  private static final List<TaskStatus> OPEN =
      List.of(TaskStatus.QUEUED, TaskStatus.AWARDED, TaskStatus.RUNNING);

  private final Tasks tasks;
  private final Memory memory;
  private final InstantSource clock;

  /**
   * @param memory the namespace {@link #NAMESPACE}
   */
  public Schedules(Tasks tasks, Memory memory) {
    this(tasks, memory, InstantSource.system());
  }

  Schedules(Tasks tasks, Memory memory, InstantSource clock) {
    this.tasks = tasks;
    this.memory = memory;
    this.clock = clock;
  }

  /**
   * Adds a schedule, or replaces the schedule with the same name. Nothing changes if the two are
   * equal, so an application can put its schedules at each start. Returns the time of the next run.
   * If the stage fails, put the schedule again.
   */
  public CompletionStage<Instant> put(Schedule schedule) {
    Instant now = clock.instant();
    StoredSchedule stored = StoredSchedule.of(schedule, now.toEpochMilli(), now);
    Instant next =
        stored
            .times()
            .after(now)
            .orElseThrow(
                () ->
                    new InvalidTaskException(
                        "'%s' has no time in the future".formatted(schedule.when())));
    return find(schedule.name())
        .thenCompose(
            known ->
                known
                    .filter(it -> it.isStartedAs(stored))
                    .map(it -> isAlive(schedule.name(), it.chain(), OPEN))
                    .orElse(CompletableFuture.completedStage(false)))
        .thenCompose(
            isAlive ->
                isAlive
                    ? CompletableFuture.completedStage(null)
                    : start(schedule.name(), stored, next))
        .thenApply(done -> next);
  }

  /**
   * Returns whether the schedule's chain of tasks (see {@link ScheduleKind}) still has an open
   * task. Somebody may have cancelled that task.
   */
  private CompletionStage<Boolean> isAlive(String name, long chain, List<TaskStatus> statuses) {
    if (statuses.isEmpty()) {
      return CompletableFuture.completedStage(false);
    }
    String prefix = Link.idPrefix(name, chain);
    return tasks
        .list(new Tasks.Query(Optional.of(statuses.get(0)), 1, Optional.of(prefix)))
        .thenCompose(
            found ->
                found.stream().anyMatch(task -> task.id().startsWith(prefix))
                    ? CompletableFuture.completedStage(true)
                    : isAlive(name, chain, statuses.subList(1, statuses.size())));
  }

  /**
   * Stores a schedule, submits the task that waits for the first scheduled time, and marks the
   * schedule as started.
   */
  private CompletionStage<?> start(String name, StoredSchedule schedule, Instant first) {
    Link link = new Link(name, schedule.chain(), first, Optional.empty());
    return memory
        .put(name, JsonValues.write(schedule).toArray())
        .thenCompose(
            version ->
                tasks
                    .enqueue(link.task())
                    .thenCompose(submitted -> started(name, version, schedule)));
  }

  private CompletionStage<?> started(String name, long version, StoredSchedule schedule) {
    return memory
        .compareAndSet(
            name, version, JsonValues.write(schedule.started(schedule.chain())).toArray())
        .exceptionallyCompose(
            failure ->
                Failures.unwrap(failure) instanceof MismatchException
                    ? CompletableFuture.completedStage(version) // replaced meanwhile
                    : CompletableFuture.failedStage(failure));
  }

  /**
   * Removes a schedule, and returns whether it existed. Runs that were already submitted continue.
   */
  public CompletionStage<Boolean> remove(String name) {
    return memory.delete(Task.checkSchedule(name));
  }

  public CompletionStage<Optional<Schedule>> get(String name) {
    return find(Task.checkSchedule(name))
        .thenApply(stored -> stored.map(it -> it.toSchedule(name, clock.instant())));
  }

  CompletionStage<Optional<StoredSchedule>> find(String name) {
    return memory.get(name).thenApply(found -> found.map(entry -> read(entry.value())));
  }

  private static StoredSchedule read(Bytes json) {
    return JsonValues.read(json, StoredSchedule.class);
  }

  /** Returns the schedules in the order of their names, at most {@value Memory#MAX_LIST}. */
  public CompletionStage<List<Schedule>> list() {
    return memory
        .list(Listing.Query.of(""))
        .thenApply(
            page ->
                page.entries().stream()
                    .map(it -> read(it.entry().value()).toSchedule(it.key(), clock.instant()))
                    .toList());
  }
}
