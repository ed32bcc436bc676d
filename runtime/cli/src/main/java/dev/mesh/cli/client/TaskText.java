package dev.mesh.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.mesh.client.Reply;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.data.UnreadSignal;
import dev.mesh.task.data.UnreadSignals;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.TypeNotes;
import dev.mesh.wire.Wire;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints a task for people. */
public final class TaskText {

  /** The fields that get a line each, in this order. */
  private static final List<String> LINES =
      Stream.concat(
              Stream.of(
                  "id",
                  "kind",
                  "status",
                  "worker",
                  "attempt",
                  "token",
                  "why",
                  "progress",
                  "error",
                  "failure",
                  "replaces",
                  "supersededBy",
                  "group",
                  "submitted",
                  "notBefore",
                  "deadline",
                  "started",
                  RunTimes.LAST_RUN,
                  "ended",
                  RunTimes.RUN_TIME,
                  "after",
                  "awaitedBy"),
              Wire.fields(TaskMetadata.class).stream().sorted())
          .toList();

  private TaskText() {}

  /** Returns the result as text, or as base64 if it is not UTF-8. */
  public static String result(TaskView task) {
    return textOf(task.result().orElse(Bytes.EMPTY));
  }

  /** Does the same for any value. */
  public static String textOf(Bytes value) {
    byte[] bytes = TypeNotes.strip(value).toArray();
    return JsonFields.utf8(bytes).orElseGet(() -> Base64.getEncoder().encodeToString(bytes));
  }

  /** Returns why a task has no result. */
  public static String reason(TaskView task) {
    return task.error().or(task::why).orElse(task.status().text());
  }

  /** Returns the status for people. A queued task that has run before is "waiting". */
  public static String status(TaskView task) {
    if (task.isStuck()) {
      return "stuck";
    } else if (task.isStopping()) {
      return "stopping";
    }
    return task.status() == TaskStatus.QUEUED && task.attempt() > 0
        ? "waiting"
        : task.status().text();
  }

  /** Returns the status of a task with its reason, in one line. */
  public static String explain(ClientOptions mesh, TaskView task) {
    return status(task)
        + task.peer()
            .filter(any -> task.status() != TaskStatus.QUEUED)
            .map(it -> " at " + it)
            .orElse("")
        + task.why()
            .map(mesh::withAddress)
            .or(task::error)
            .filter(it -> !it.isEmpty())
            .map(": "::concat)
            .orElse("")
        + (task.stale() ? " (may be out of date: this peer reaches no majority)" : "");
  }

  public static String orDash(Optional<?> value) {
    return value.map(Object::toString).orElse("-");
  }

  /**
   * Prints everything that is known about a task, as text or as JSON.
   *
   * @param unfinished the steps that were called and have no outcome
   */
  public static void print(ClientOptions mesh, Reply<TaskView> answer, List<String> unfinished) {
    Console console = mesh.console();
    if (mesh.json()) {
      mesh.values().printJson(answer.json());
      return;
    }
    TaskView task = answer.value();
    ObjectNode fields = answer.json().deepCopy();
    fields.put("status", status(task));
    task.peer().ifPresent(it -> fields.put("worker", it.toString()));
    RunTimes.addTo(fields, task);
    fields.put("attempt", task.attempt() - task.latest().wakeUps());
    task.why().ifPresent(why -> fields.put("why", mesh.withAddress(why)));
    LINES.stream().filter(fields::has).forEach(it -> console.print(line(it, fields.get(it))));
    printPayload(console, fields);
    if (fields.has("state")) {
      console.printData("state     " + fields.get("state"));
    }
    StepsText.lines(task.output().steps(), unfinished).forEach(console::print);
    unread(task).forEach(console::print);
    printHistory(console, task.history());
    task.stack().ifPresent(it -> ("\n" + it).lines().forEach(console::print));
    String output = fields.path("output").asText();
    Optional<Bytes> large = task.result().filter(it -> LargeValue.referredBy(it).isPresent());
    if (large.isPresent()) {
      console.print("");
      mesh.values().printText(task.id(), large.get());
    } else if (task.status() == TaskStatus.COMPLETED || !output.isEmpty()) {
      console.print("");
      console.printData(
          task.status() == TaskStatus.COMPLETED ? result(task) : output.stripTrailing());
    }
    if (task.stale()) {
      console.report("mesh: this peer reaches no majority, so this may be out of date");
    }
  }

  /** Returns a line for each unread signal. */
  public static List<String> unread(TaskView task) {
    UnreadSignals all = UnreadSignals.attachedTo(task.output().steps());
    List<String> lines = new ArrayList<>();
    for (UnreadSignal it : all.listed()) {
      lines.add(
          "%s%s, sent %s%s"
              .formatted(
                  it.entry(),
                  it.id().map(" (id %s)"::formatted).orElse(""),
                  it.time(),
                  it.reason().map(", set aside: "::concat).orElse("")));
    }
    if (all.count() > all.listed().size()) {
      lines.add("and %d more".formatted(all.count() - all.listed().size()));
    }
    if (all.dropped() > 0) {
      lines.add("and %d that were set aside, and are no longer kept".formatted(all.dropped()));
    }
    return lines.stream().map(it -> line("unread", TextNode.valueOf(it))).toList();
  }

  /** Indents the further lines of a value, so that none of them looks like a field. */
  private static String line(String field, JsonNode value) {
    Stream<JsonNode> parts = value.isArray() ? value.valueStream() : Stream.of(value);
    return "%-9s %s"
        .formatted(
            field,
            parts
                .map(it -> it.isObject() ? it.toString() : it.asText())
                .collect(Collectors.joining(", ")))
        .replace("\n", "\n" + " ".repeat(10));
  }

  private static void printPayload(Console console, JsonNode task) {
    int largeBytes = LargeValue.lengthBehind(Bytes.utf8(task.path("payload").asText()));
    if (largeBytes > 0) {
      console.print(
          "payload   (%d bytes; --payload of 'mesh task' prints them)".formatted(largeBytes));
    } else if (task.path("payloadDropped").asBoolean()) {
      console.print("payload   (no longer kept)");
    } else if (task.has("payloadBase64")) {
      console.print("payload   (base64) " + task.path("payloadBase64").asText());
    } else if (!task.path("payload").asText().isEmpty()) {
      console.printData("payload   " + textOf(Bytes.utf8(task.path("payload").asText())));
    }
  }

  /** The wake-up of a workflow begins no new attempt. */
  private static void printHistory(Console console, List<TaskView.Entry> history) {
    if (!history.isEmpty()) {
      Table table = new Table("time", "status", "worker", "attempt", "note");
      for (TaskView.Entry it : history) {
        table.row(
            it.time(),
            it.status().text(),
            orDash(it.peer()),
            it.attempt() - it.wakeUps(),
            it.note());
      }
      console.print("");
      table.lines().forEach(console::print);
    }
  }
}
