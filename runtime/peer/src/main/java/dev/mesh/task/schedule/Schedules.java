package dev.mesh.task.schedule;

import dev.mesh.callbacks.Callbacks;
import dev.mesh.callbacks.Facade;
import dev.mesh.memory.Memory;
import dev.mesh.memory.service.MemoryService;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.schedule.rules.Backfill;
import dev.mesh.task.schedule.service.OldSchedules;
import dev.mesh.task.schedule.service.ScheduleClient;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/**
 * The schedules of the mesh.
 *
 * <pre>{@code
 * mesh.schedules().put(Schedule.of("nightly", "0 3 * * *", Task.of("backup")));
 * }</pre>
 *
 * <p>The mesh submits one task for each scheduled time, even if peers fail. The task's id is the
 * schedule's name, a colon and the time. To run a callback at set times, register a handler and
 * schedule a task of its kind. A change takes effect whole or not at all. Stages fail with {@link
 * TasksException}, which says whether the outcome is known. Thread-safe.
 */
public final class Schedules {
  /**
   * The namespace of the shared memory in which earlier releases kept the schedules. The mesh moves
   * them from there into its journal, once.
   */
  public static final String NAMESPACE = OldSchedules.NAMESPACE;

  /** The most schedules in one {@link Page}. */
  public static final int MAX_PAGE = 1000;

  private final ScheduleClient client;
  private final Optional<Callbacks> callbacks;

  /**
   * Some schedules, in the order of their names.
   *
   * @param more whether another page follows: ask for the schedules after the last name
   */
  public record Page(List<ScheduleStatus> schedules, boolean more) {
    public Page {
      schedules = List.copyOf(schedules);
    }
  }

  /** Opens the schedules for the mesh's own code: stages complete on the mesh's threads. */
  @API(status = API.Status.INTERNAL)
  public Schedules(ScheduleClient client) {
    this.client = client;
    this.callbacks = Optional.empty();
  }

  /** Opens the schedules for the application. */
  @API(status = API.Status.INTERNAL)
  public Schedules(ScheduleClient client, Callbacks callbacks) {
    this.client = client;
    this.callbacks = Optional.of(callbacks);
  }

  /**
   * Opens the schedules of the mesh to which {@code memory} belongs.
   *
   * @param memory the namespace {@link #NAMESPACE}, as {@code Mesh.memory} returns it
   * @deprecated use {@code Mesh.schedules()}
   */
  @Deprecated
  public Schedules(Tasks tasks, Memory memory) {
    this(
        MemoryService.systemOf((Memory) Facade.unwrap(memory))
            .map(ScheduleClient::get)
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "the memory %s belongs to no peer; use Mesh.schedules()".formatted(memory))),
        Callbacks.SHARED);
  }

  private <T> CompletionStage<T> call(Supplier<CompletionStage<T>> call) {
    return callbacks.isPresent() ? callbacks.get().call(call) : call.get();
  }

  /**
   * Adds a schedule, or replaces the schedule with the same name. Nothing changes if the two are
   * equal, so an application can put its schedules at each start. A paused schedule stays paused.
   * Returns the next scheduled time.
   *
   * @throws InvalidTaskException if the schedule has no time in the future
   */
  public CompletionStage<Instant> put(Schedule schedule) {
    return store(schedule, false);
  }

  /**
   * Puts and pauses a schedule in one step, so that it runs only after {@link #resume}. Returns the
   * next time that it would have without the pause. Needs feature level 4.
   */
  public CompletionStage<Instant> putPaused(Schedule schedule) {
    return store(schedule, true);
  }

  private CompletionStage<Instant> store(Schedule schedule, boolean pauses) {
    Instant next =
        schedule
            .next(client.now())
            .orElseThrow(() ->
                new InvalidTaskException(
                    "'%s' has no time in the future, up to the year 9999; choose other times"
                        .formatted(schedule.when())));
    return call(() ->
        client
            .put(
                schedule.name(),
                Definitions.of(schedule),
                schedule.task().payload().length(),
                pauses)
            .thenApply(stored -> stored.nextTime().orElse(next)));
  }

  /**
   * Removes a schedule, and returns whether it existed. Runs that were already submitted continue.
   */
  public CompletionStage<Boolean> remove(String name) {
    return call(() -> client.remove(Task.checkSchedule(name)));
  }

  /**
   * Pauses a schedule: its times are left out until {@link #resume}. Fails with {@code NOT_FOUND}
   * if there is no such schedule.
   */
  public CompletionStage<ScheduleStatus> pause(String name) {
    return call(
        () -> client.pause(Task.checkSchedule(name), true).thenApply(Definitions::statusOf));
  }

  /** Ends a pause. The schedule goes on with its next time in the future. */
  public CompletionStage<ScheduleStatus> resume(String name) {
    return call(
        () -> client.pause(Task.checkSchedule(name), false).thenApply(Definitions::statusOf));
  }

  /**
   * Runs a schedule once now, even if it is paused, and returns the id of the submitted task. The
   * scheduled times stay as they are. Fails with {@code CONFLICT} if {@link Schedule.Overlap#SKIP}
   * skips the run, and with {@code NOT_FOUND} if there is no such schedule.
   */
  public CompletionStage<String> runNow(String name) {
    return call(() -> client.runNow(Task.checkSchedule(name)));
  }

  /**
   * Submits a task for each past time of a schedule, even if it is paused, and returns their ids,
   * oldest first. A time whose id the mesh remembers does not run again, so the call is safe to
   * repeat. The span includes both ends, and may have up to 1,000 times.
   *
   * @param allowsOverlap must be true for a schedule that skips overlapping runs, because the tasks
   *     are submitted at once
   */
  public CompletionStage<List<String>> backfill(
      String name, Instant from, Instant to, boolean allowsOverlap) {
    return call(
        () -> client.backfill(new Backfill(Task.checkSchedule(name), from, to, allowsOverlap)));
  }

  public CompletionStage<Optional<Schedule>> get(String name) {
    return call(() -> read(name).thenApply(found -> found.map(ScheduleStatus::schedule)));
  }

  /** Returns a schedule with its next time and its last runs. */
  public CompletionStage<Optional<ScheduleStatus>> status(String name) {
    return call(() -> read(name));
  }

  private CompletionStage<Optional<ScheduleStatus>> read(String name) {
    return client
        .read(Task.checkSchedule(name))
        .thenApply(found -> found.map(Definitions::statusOf));
  }

  /**
   * Returns the next page of schedules. A page with large payloads ends before the limit.
   *
   * @param after only schedules with a greater name; empty for the first page
   * @param limit 1 to {@value #MAX_PAGE}
   * @throws InvalidTaskException if a value is invalid
   */
  public CompletionStage<Page> page(Optional<String> after, int limit) {
    if (limit < 1 || limit > MAX_PAGE) {
      throw new InvalidTaskException("limit %d is not in 1 to %d".formatted(limit, MAX_PAGE));
    }
    return call(() -> readPage(after, limit));
  }

  private CompletionStage<Page> readPage(Optional<String> after, int limit) {
    return client
        .list(after.map(Task::checkSchedule).orElse(""), limit)
        .thenApply(
            it -> new Page(it.schedules().stream().map(Definitions::statusOf).toList(), it.more()));
  }

  /** Returns all schedules in the order of their names, by reading every {@link #page}. */
  public CompletionStage<List<Schedule>> list() {
    return call(() -> listRest(new ArrayList<>()));
  }

  private CompletionStage<List<Schedule>> listRest(List<Schedule> found) {
    Optional<String> last =
        found.isEmpty() ? Optional.empty() : Optional.of(found.get(found.size() - 1).name());
    return readPage(last, MAX_PAGE)
        .thenCompose(page -> {
          page.schedules().forEach(it -> found.add(it.schedule()));
          return page.more()
              ? listRest(found)
              : CompletableFuture.completedStage(List.copyOf(found));
        });
  }
}
