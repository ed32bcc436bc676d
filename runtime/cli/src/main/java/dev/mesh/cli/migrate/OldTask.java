package dev.mesh.cli.migrate;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.ledger.Tries.Note;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** A task of an {@link OldLedger}, on its way to today's {@link TaskRecord}. Not thread-safe. */
final class OldTask {
  private static final String TRY_FAILED = "try failed: ";
  private static final int MAX_NOTES = 30;

  private final String id;
  private final List<Note> notes = new ArrayList<>();
  private TaskContent content;
  private long submittedAt;
  private Optional<Award> award = Optional.empty();
  private int failures;
  private int losses;
  private long notBefore;
  private Optional<End> end = Optional.empty();

  private OldTask(JsonNode task) {
    this.id = task.required("id").asText();
    this.content = content(task);
  }

  static OldTask ofSubmission(JsonNode event) {
    OldTask task = new OldTask(event.required("task"));
    task.submittedAt = event.required("at").asLong();
    return task;
  }

  static OldTask ofSnapshot(JsonNode record) {
    OldTask task = new OldTask(record.required("task"));
    task.failures = record.required("failures").asInt();
    task.losses = record.required("losses").asInt();
    task.notBefore = record.required("notBefore").asLong();
    long awardedAt = 0;
    long startedAt = 0;
    for (JsonNode entry : record.required("history")) {
      long at = millis(entry.required("time"));
      String status = entry.required("status").asText();
      if (status.equals("AWARDED")) {
        awardedAt = at;
      } else if (status.equals("RUNNING")) {
        startedAt = at;
      } else if (status.equals("QUEUED")) {
        startedAt = 0;
        task.queued(at, entry);
      }
    }
    if (record.hasNonNull("peer")) {
      int attempt = record.required("attempt").asInt();
      task.award = Optional.of(award(record, attempt, awardedAt));
    }
    task.takeStatus(record, startedAt);
    return task;
  }

  private void queued(long at, JsonNode entry) {
    if (entry.hasNonNull("peer")) {
      String text = entry.required("note").asText();
      notes.add(
          new Note(
              at,
              new PeerId(entry.get("peer").asText()),
              entry.required("attempt").asInt(),
              text.startsWith(TRY_FAILED) ? text.substring(TRY_FAILED.length()) : text));
    } else {
      submittedAt = at;
    }
  }

  private void takeStatus(JsonNode record, long startedAt) {
    String status = record.required("status").asText();
    if (status.equals("QUEUED")) {
      endAward(record.required("reported").asBoolean() ? Award.State.FAILED : Award.State.RETURNED);
    } else if (!status.equals("AWARDED")) {
      end(Status.valueOf(status), record, startedAt, record.required("endedAt").asLong());
      content = TaskContent.withUnknownPayload(content.spec());
    }
  }

  /** Takes the payload from the event that submitted this task. */
  void recallPayload(JsonNode submitted) {
    if (end.isPresent() && submitted.required("at").asLong() == submittedAt) {
      content = content(submitted.required("task"));
      dropPayload();
    }
  }

  /** Applies an event, whose class has the name {@code kind}. */
  void apply(String kind, JsonNode event) {
    long at = event.required("at").asLong();
    long startedAt = event.path("startedAt").asLong();
    switch (kind) {
      case "Awarded" -> {
        award = Optional.of(award(event, award.map(Award::attempt).orElse(0) + 1, at));
        notBefore = 0;
      }
      case "Returned" -> {
        losses += event.required("lost").asBoolean() ? 1 : 0;
        giveBack(Award.State.RETURNED, at, event.required("reason").asText());
      }
      case "TryFailed" -> {
        failures++;
        notBefore = event.required("retryAt").asLong();
        giveBack(Award.State.FAILED, at, event.required("error").asText());
      }
      case "Completed" -> end(Status.COMPLETED, event, startedAt, at);
      case "Failed" -> end(Status.FAILED, event, startedAt, at);
      case "Cancelled" -> end(Status.CANCELLED, event, startedAt, at);
      case "Expired" -> end(Status.EXPIRED, event, startedAt, at);
      default -> throw new IllegalStateException("a ledger has the unknown event " + kind);
    }
  }

  private static Award award(JsonNode source, int attempt, long at) {
    WorkerId worker =
        new WorkerId(
            new PeerId(source.required("peer").asText()), source.required("incarnation").asLong());
    return new Award(worker, source.required("token").asLong(), attempt, at, Award.State.HELD);
  }

  private void giveBack(Award.State state, long at, String why) {
    Award last = award.orElseThrow();
    notes.add(new Note(at, last.worker().peer(), last.attempt(), why));
    endAward(state);
  }

  private void endAward(Award.State state) {
    award = award.map(it -> new Award(it.worker(), it.token(), it.attempt(), it.at(), state));
  }

  private void end(Status status, JsonNode source, long startedAt, long at) {
    Bytes output =
        switch (status) {
          case COMPLETED -> binary(source.required("result"));
          case FAILED -> Bytes.utf8(source.required("error").asText());
          case CANCELLED, EXPIRED -> Bytes.EMPTY;
        };
    end = Optional.of(new End(status, output, startedAt, at));
    dropPayload();
  }

  /** Only a failed task keeps its payload, for {@code mesh retry}. */
  private void dropPayload() {
    if (end.orElseThrow().status() != Status.FAILED) {
      content = content.withoutPayload();
    }
  }

  /** Lets the task wait again if a peer of the old mesh holds it. */
  void release(long nowMillis) {
    if (end.isEmpty() && award.filter(it -> it.state() == Award.State.HELD).isPresent()) {
      giveBack(Award.State.RETURNED, nowMillis, "the mesh was migrated");
    }
  }

  String id() {
    return id;
  }

  long submittedAt() {
    return submittedAt;
  }

  /** Returns today's record, with {@code order} as its place among all tasks. */
  TaskRecord toRecord(long order) {
    List<Note> latest = notes.subList(Math.max(0, notes.size() - MAX_NOTES), notes.size());
    Tries tries = new Tries(failures, losses, notBefore, List.copyOf(latest));
    return new TaskRecord(id, content, order, submittedAt, award, tries, History.NONE, end);
  }

  private static TaskContent content(JsonNode task) {
    Set<String> capabilities = new TreeSet<>();
    task.required("capabilities").forEach(name -> capabilities.add(name.asText()));
    Requirement requirement =
        new Requirement(
            task.required("kind").asText(),
            capabilities,
            Requirement.Way.valueOf(task.required("placement").asText()));
    TaskSpec spec =
        new TaskSpec(
            requirement.toBytes(),
            task.required("priority").asInt(),
            task.required("retries").asInt(),
            0,
            task.hasNonNull("deadline") ? millis(task.get("deadline")) : Long.MAX_VALUE,
            Predecessors.NONE,
            Optional.empty(),
            Optional.empty());
    return TaskContent.of(spec, binary(task.required("payload")));
  }

  /** Reads an instant, which Jackson writes as text or as seconds, depending on its settings. */
  private static long millis(JsonNode time) {
    return time.isTextual()
        ? Instant.parse(time.asText()).toEpochMilli()
        : time.decimalValue().movePointRight(3).longValue();
  }

  private static Bytes binary(JsonNode value) {
    try {
      return Bytes.wrap(value.binaryValue());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
