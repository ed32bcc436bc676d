package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.Tasks;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.json.Answers;
import dev.mesh.task.json.HistoryJson;
import dev.mesh.task.json.Requests;
import dev.mesh.task.json.StreamJson;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import org.apiguardian.api.API;

/** The routes of streams, histories, repairs and retentions. Thread-safe. */
@API(status = API.Status.INTERNAL)
public record WorkflowCalls(TaskCalls tasks) {
  public WorkflowCalls(MeshClient client) {
    this(new TaskCalls(client));
  }

  /** Returns the events after a number, when there are any or after {@code wait}. */
  public Reply<Tasks.StreamPage> stream(String id, long after, Duration wait) {
    String path = TaskCalls.path(id) + "/stream?after=" + after + "&wait=";
    Reply<StreamJson> page =
        TaskCalls.poll(
            wait,
            next -> Reply.of(tasks.client().get(path + next, next), StreamJson.class),
            it -> it.last() != after || it.gap() || it.end().isPresent());
    return new Reply<>(page.value().toPage(), page.json());
  }

  /** Returns a page of a history, with the references of large values. */
  public Reply<HistoryJson> history(String id, int from) {
    return Reply.of(
        tasks.client().get(TaskCalls.path(id) + "/history?from=" + from), HistoryJson.class);
  }

  /** Returns a page with its large values, and ends it where those outgrow the largest value. */
  TaskHistory wholeHistory(String id, int from) {
    HistoryJson page = history(id, from).value();
    List<TaskHistory.Entry> entries = new ArrayList<>();
    long largeBytes = 0;
    for (HistoryJson.Entry it : page.entries()) {
      largeBytes += it.largeBytes();
      if (largeBytes > LargeValue.MAX_BYTES) {
        return new TaskHistory(entries, Optional.of(from + entries.size()));
      }
      Bytes value =
          it.largeBytes() == 0
              ? it.bytes()
              : tasks.values().read(id, LargeValue.referredBy(it.bytes()).orElseThrow());
      entries.add(new TaskHistory.Entry(it.name(), it.at(), it.peer(), value));
    }
    return new TaskHistory(entries, page.next());
  }

  public Reply<TaskRepair.Plan> planRepair(String id, TaskRepair repair) {
    return planIn(
        tasks
            .client()
            .post(TaskCalls.path(id) + "/repairs", Wire.write(Requests.Repair.of(repair, true))));
  }

  /** Repairs a task, at most once. */
  public Reply<TaskRepair.Plan> repair(String id, TaskRepair repair) {
    return planIn(
        tasks
            .client()
            .postOnce(
                TaskCalls.path(id) + "/repairs", Wire.write(Requests.Repair.of(repair, false))));
  }

  private static Reply<TaskRepair.Plan> planIn(JsonNode json) {
    List<String> warnings = json.path("warnings").valueStream().map(JsonNode::asText).toList();
    List<String> skips = json.path("skips").valueStream().map(JsonNode::asText).toList();
    return new Reply<>(
        Reply.of(json, TaskRepair.Plan.class).value().warning(warnings, skips), json);
  }

  /**
   * Returns a page of the tasks that have ended after a cursor, of all kinds unless some are named.
   */
  public Answers.Ends ends(Optional<String> after, List<String> kinds) {
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    after.ifPresent(it -> query.add("after=" + Urls.encode(it)));
    kinds.forEach(it -> query.add("kind=" + Urls.encode(it)));
    return Reply.of(tasks.client().get("/v1/ended-tasks" + query), Answers.Ends.class).value();
  }

  public Reply<Answers.Retentions> retentions() {
    return Reply.of(tasks.client().get("/v1/retentions"), Answers.Retentions.class);
  }

  /** Sets an operator's retention; empty takes it back. */
  public Reply<Answers.Retentions> setRetention(String kind, Optional<Duration> retention) {
    String path = "/v1/kinds/" + Urls.encode(kind) + "/retention";
    return Reply.of(
        retention.isEmpty()
            ? tasks.client().delete(path)
            : tasks.client().put(path, Wire.write(new Requests.Retention(retention))),
        Answers.Retentions.class);
  }
}
