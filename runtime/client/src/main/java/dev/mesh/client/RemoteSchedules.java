package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.ClientException.Reason;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;

/** The schedules of a mesh. Calls block, and fail with {@link ClientException}. Thread-safe. */
public final class RemoteSchedules {
  private static final String PATH = "/v1/schedules";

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

  private final MeshClient client;

  RemoteSchedules(MeshClient client) {
    this.client = client;
  }

  /** Creates or replaces a schedule, and returns its next time. */
  public Instant put(RemoteSchedule schedule) {
    ObjectNode json = MeshClient.MAPPER.createObjectNode();
    json.put("when", schedule.when()).put("zone", schedule.zone().getId());
    json.put("missed", schedule.missed().name().toLowerCase(Locale.ROOT));
    json.put("overlap", schedule.overlap().name().toLowerCase(Locale.ROOT));
    json.set("task", TaskRequests.withoutId(schedule.task()));
    return Instant.parse(client.put(path(schedule.name()), json).path("next").asText());
  }

  public Optional<Status> status(String name) {
    return unlessMissing(() -> read(client.get(path(name))));
  }

  /** Returns all schedules in the order of their names. */
  public List<Status> list() {
    List<Status> all = new ArrayList<>();
    Optional<String> query = Optional.of("");
    while (query.isPresent()) {
      Page page = Page.read(client, PATH + query.get());
      page.items().forEach(it -> all.add(read(it)));
      query = page.next().map(it -> "?after=" + Urls.encode(it));
    }
    return List.copyOf(all);
  }

  public Status pause(String name) {
    return read(client.post(path(name) + "/pause", new byte[0]));
  }

  public Status resume(String name) {
    return read(client.post(path(name) + "/resume", new byte[0]));
  }

  /** Submits the schedule's task at once, and returns the task's id. */
  public String runNow(String name) {
    return client.writeForJson("POST", path(name) + "/run", new byte[0]).path("task").asText();
  }

  /** Removes a schedule, and returns whether it existed. */
  public boolean remove(String name) {
    return unlessMissing(() -> client.writeForJson("DELETE", path(name), new byte[0])).isPresent();
  }

  private static <T> Optional<T> unlessMissing(Supplier<T> call) {
    try {
      return Optional.of(call.get());
    } catch (ClientException e) {
      if (e.reason() != Reason.NOT_FOUND) {
        throw e;
      }
      return Optional.empty();
    }
  }

  private static String path(String name) {
    return PATH + "/" + Task.checkSchedule(name);
  }

  private static Status read(JsonNode json) {
    JsonNode task = json.path("task");
    return new Status(
        json.path("name").asText(),
        new Timing(
            json.path("when").asText(),
            ZoneId.of(json.path("zone").asText()),
            choice(RemoteSchedule.Missed.class, json.path("missed")),
            choice(RemoteSchedule.Overlap.class, json.path("overlap"))),
        task.path("kind").asText(),
        TaskAnswers.bytes(task, "payload").map(Bytes::wrap).orElse(Bytes.EMPTY),
        json.path("paused").asBoolean(),
        TaskAnswers.time(json, "next"),
        TaskAnswers.list(json, "runs", RemoteSchedules::readRun));
  }

  private static Run readRun(JsonNode json) {
    return new Run(
        TaskAnswers.time(json, "time").orElseThrow(),
        choice(Outcome.class, json.path("outcome")),
        TaskAnswers.text(json, "task"),
        TaskAnswers.text(json, "error"));
  }

  private static <T extends Enum<T>> T choice(Class<T> type, JsonNode text) {
    return Enum.valueOf(type, text.asText().toUpperCase(Locale.ROOT));
  }
}
