package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.ledger.ArgumentChecks;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import org.apiguardian.api.API;

/** The schedules of a mesh. Calls block, and fail with {@link ClientException}. Thread-safe. */
public final class RemoteSchedules {
  private static final String PATH = "/v1/schedules";
  private static final String NOT_FOUND = "not-found";

  /**
   * The state of a schedule. Peers send only the kind and the payload of its task.
   *
   * @param next empty while the schedule is paused
   * @param runs the pending runs and the last 10 others, newest first
   */
  public record Status(
      String name,
      Timing timing,
      String kind,
      Bytes payload,
      boolean paused,
      Optional<Instant> next,
      List<Run> runs) {}

  /** When a schedule runs; see {@link RemoteSchedule}. */
  public record Timing(
      String when, ZoneId zone, RemoteSchedule.Missed missed, RemoteSchedule.Overlap overlap) {}

  /**
   * One time of a schedule.
   *
   * @param task the id of the run's task, if it has one
   * @param error why the mesh has refused the task
   */
  public record Run(Instant time, Outcome outcome, Optional<String> task, Optional<String> error) {}

  /** Whether the mesh has accepted the task of a run. */
  public enum Outcome {
    PENDING,
    SUBMITTED,
    SKIPPED,
    MISSED,
    REFUSED
  }

  /** The request that puts a schedule. The peer checks its texts, and has defaults for them. */
  @API(status = API.Status.INTERNAL)
  public record Request(
      @Wire.Required("\"0 3 * * *\"") String when,
      Optional<String> zone,
      Optional<String> missed,
      Optional<String> overlap,
      @Wire.Sparse boolean paused,
      @Wire.Required("{\"kind\":\"echo\"}") ObjectNode task) {}

  /** The answer to a {@link Request}. */
  @API(status = API.Status.INTERNAL)
  public record Stored(String name, Optional<String> warning, Instant next) {}

  /** The answer to {@link #runNow}. */
  @API(status = API.Status.INTERNAL)
  public record Started(String name, String task) {}

  /** The request of {@link #backfill}. */
  @API(status = API.Status.INTERNAL)
  public record Backfill(Instant from, Instant to, @Wire.Sparse boolean allowOverlap) {}

  /** The answer to a {@link Backfill}. */
  @API(status = API.Status.INTERNAL)
  public record Backfilled(String name, List<String> tasks) {}

  /** A {@link Status} as peers send it. */
  @API(status = API.Status.INTERNAL)
  public record State(
      String name,
      String when,
      String zone,
      Optional<Instant> next,
      RemoteSchedule.Missed missed,
      RemoteSchedule.Overlap overlap,
      boolean paused,
      Job task,
      List<Run> runs) {
    /** The part of a schedule's task that peers send. */
    public record Job(String kind, Bytes payload) {}
  }

  private final MeshClient client;
  private final Consumer<JsonNode> answers;

  /**
   * @param answers gets each answer as it came; of a list, each schedule
   */
  @API(status = API.Status.INTERNAL)
  public RemoteSchedules(MeshClient client, Consumer<JsonNode> answers) {
    this.client = client;
    this.answers = answers;
  }

  /** Creates or replaces a schedule, and returns its next time. */
  public Instant put(RemoteSchedule schedule) {
    return store(schedule, false);
  }

  /**
   * Puts and pauses a schedule in one step, so that it runs only after {@link #resume}. Returns the
   * next time that it would have without the pause. Needs feature level 4.
   */
  public Instant putPaused(RemoteSchedule schedule) {
    return store(schedule, true);
  }

  private Instant store(RemoteSchedule schedule, boolean pauses) {
    return put(
        schedule.name(),
        new Request(
            schedule.when(),
            Optional.of(schedule.zone().getId()),
            Optional.of(schedule.missed().name().toLowerCase(Locale.ROOT)),
            Optional.of(schedule.overlap().name().toLowerCase(Locale.ROOT)),
            pauses,
            NewTask.writeWithoutId(schedule.task())));
  }

  @API(status = API.Status.INTERNAL)
  public Instant put(String name, Request request) {
    if (request.task().hasNonNull(NewTask.AGAIN)) {
      throw ArgumentChecks.againInSchedule(name);
    }
    String query = TaskCalls.query(List.of(request.task()), Optional.empty());
    return read(client.put(path(name) + query, Wire.write(request)), Stored.class).next();
  }

  public Optional<Status> status(String name) {
    return ClientException.unless(NOT_FOUND, () -> statusOf(client.get(path(name))));
  }

  /** Returns all schedules in the order of their names. */
  public List<Status> list() {
    List<Status> all = new ArrayList<>();
    Optional<String> query = Optional.of("");
    while (query.isPresent()) {
      Page page = Page.read(client, PATH + query.get());
      page.items().forEach(it -> all.add(statusOf(it)));
      query = page.next().map(it -> "?after=" + Urls.encode(it));
    }
    return List.copyOf(all);
  }

  public Status pause(String name) {
    return statusOf(client.post(path(name) + "/pause", new byte[0]));
  }

  public Status resume(String name) {
    return statusOf(client.post(path(name) + "/resume", new byte[0]));
  }

  /** Submits the schedule's task at once, and returns the task's id. */
  public String runNow(String name) {
    return read(client.writeForJson("POST", path(name) + "/run", new byte[0]), Started.class)
        .task();
  }

  /**
   * Submits a task for each past time of a schedule, even if it is paused, and returns their ids,
   * oldest first. A time whose id the mesh remembers does not run again, so the call is safe to
   * repeat. The span includes both ends, and may have up to 1,000 times.
   *
   * @param allowsOverlap must be true for a schedule that skips overlapping runs, because the tasks
   *     are submitted at once
   */
  public List<String> backfill(String name, Instant from, Instant to, boolean allowsOverlap) {
    JsonNode request = Wire.write(new Backfill(from, to, allowsOverlap));
    return read(client.post(path(name) + "/backfill", request), Backfilled.class).tasks();
  }

  /** Removes a schedule, and returns whether it existed. */
  public boolean remove(String name) {
    Optional<JsonNode> answer =
        ClientException.unless(
            NOT_FOUND, () -> client.writeForJson("DELETE", path(name), new byte[0]));
    answer.ifPresent(answers);
    return answer.isPresent();
  }

  private static String path(String name) {
    return PATH + "/" + Task.checkSchedule(name);
  }

  private Status statusOf(JsonNode json) {
    State it = read(json, State.class);
    Timing timing = new Timing(it.when(), ZoneId.of(it.zone()), it.missed(), it.overlap());
    return new Status(
        it.name(),
        timing,
        it.task().kind(),
        it.task().payload(),
        it.paused(),
        it.next(),
        it.runs());
  }

  private <T extends Record> T read(JsonNode answer, Class<T> type) {
    answers.accept(answer);
    return Reply.of(answer, type).value();
  }
}
