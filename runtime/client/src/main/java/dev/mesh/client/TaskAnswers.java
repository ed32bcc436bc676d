package dev.mesh.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apiguardian.api.API;

/** Reads the JSON that peers send about tasks. */
@API(status = API.Status.INTERNAL)
public final class TaskAnswers {
  private TaskAnswers() {}

  static TaskDetails details(JsonNode task) {
    return new TaskDetails(
        view(task),
        new TaskDetails.Times(
            time(task, "submitted").orElseThrow(TaskAnswers::tooOld),
            time(task, "notBefore"),
            time(task, "deadline"),
            time(task, "started"),
            time(task, "ended")),
        text(task, "group"),
        list(task, "after", JsonNode::asText),
        bytes(task, "payload").map(Bytes::wrap),
        task.path("permanent").asBoolean(),
        list(task, "awaitedBy", JsonNode::asText));
  }

  private static ClientException tooOld() {
    return new ClientException(
        ClientException.Reason.FAILED, "the peer sends no times of tasks; upgrade the mesh");
  }

  static TaskView view(JsonNode task) {
    return new TaskView(
        task.path("id").asText(),
        task.path("kind").asText(),
        status(task),
        new TaskView.Attempt(
            peer(task),
            task.path("attempt").asInt(),
            task.path("token").asLong(),
            text(task, "progress"),
            task.path("wakeUps").asInt()),
        new TaskView.Output(
            bytes(task, "result").map(Bytes::wrap),
            text(task, "error"),
            list(task, "steps", TaskAnswers::step)),
        text(task, "why"),
        list(task, "history", TaskAnswers::entry),
        task.path("stale").asBoolean());
  }

  private static TaskView.Step step(JsonNode step) {
    return new TaskView.Step(
        step.path("name").asText(),
        time(step, "time").orElseThrow(),
        peer(step),
        Bytes.utf8(step.path("preview").asText()));
  }

  private static TaskView.Entry entry(JsonNode entry) {
    return new TaskView.Entry(
        time(entry, "time").orElseThrow(),
        status(entry),
        peer(entry),
        entry.path("attempt").asInt(),
        entry.path("note").asText(),
        entry.path("wakeUps").asInt());
  }

  static TaskCounts counts(JsonNode counts) {
    JsonNode retention = counts.path("retention");
    return new TaskCounts(
        list(counts, "kinds", TaskAnswers::kind),
        new TaskCounts.Retention(
            period(retention.path("ended")),
            period(retention.path("failed")),
            period(retention.path("ids"))));
  }

  private static TaskCounts.Kind kind(JsonNode kind) {
    JsonNode totals = kind.path("totals");
    return new TaskCounts.Kind(
        kind.path("kind").asText(),
        new TaskCounts.States(
            kind.path("queued").asLong(),
            kind.path("running").asLong(),
            kind.path("completed").asLong(),
            kind.path("failed").asLong(),
            kind.path("cancelled").asLong(),
            kind.path("expired").asLong(),
            kind.path("awarded").asLong()),
        new TaskCounts.Totals(
            totals.path("completed").asLong(),
            totals.path("failed").asLong(),
            totals.path("peerFailures").asLong(),
            totals.path("outsideFailures").asLong()),
        Duration.parse(kind.path("oldestWait").asText()),
        kind.path("openBytes").asLong(),
        kind.path("usedShare").asDouble());
  }

  private static TaskCounts.Period period(JsonNode period) {
    return new TaskCounts.Period(
        Duration.parse(period.path("actual").asText()),
        Duration.parse(period.path("configured").asText()));
  }

  /** Reads a field that is sent as text, or as base64 in the field {@code <name>Base64}. */
  public static Optional<byte[]> bytes(JsonNode object, String name) {
    return text(object, name + "Base64")
        .map(Base64.getDecoder()::decode)
        .or(() -> text(object, name).map(text -> text.getBytes(UTF_8)));
  }

  private static TaskStatus status(JsonNode object) {
    return TaskStatus.parse(object.path("status").asText());
  }

  private static Optional<PeerId> peer(JsonNode object) {
    return text(object, "peer").map(PeerId::new);
  }

  public static Optional<Instant> time(JsonNode object, String name) {
    return text(object, name).map(Instant::parse);
  }

  static Optional<String> text(JsonNode object, String name) {
    return Optional.ofNullable(object.get(name)).map(JsonNode::asText);
  }

  public static <T> List<T> list(JsonNode object, String name, Function<JsonNode, T> read) {
    return object.path(name).valueStream().map(read).toList();
  }
}
