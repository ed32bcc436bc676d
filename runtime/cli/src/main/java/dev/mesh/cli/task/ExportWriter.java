package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.StoredHistory;
import dev.mesh.client.TaskCalls;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Writes the lines of an export; {@code runtime/docs/internals/histories.md} describes them. */
record ExportWriter(TaskCalls tasks, int level, boolean withFailed, OutputStream out) {
  private static final int FORMAT = 1;

  /** The most reads of a task that changes while it is read. */
  private static final int MAX_READS = 20;

  private record Snapshot(TaskDetails task, StoredHistory history) {}

  void begin() throws IOException {
    write(Console.MAPPER.createObjectNode().put("meshExport", FORMAT));
  }

  /** Writes the last line, without which a kit refuses the file. */
  void end(int count) throws IOException {
    write(Console.MAPPER.createObjectNode().put("tasks", count));
  }

  /** Writes a listed task after its large values. Returns false if the task is not wanted. */
  boolean add(JsonNode listed) throws IOException {
    String id = listed.path("id").asText();
    Optional<Snapshot> found =
        isWanted(TaskStatus.parse(listed.path("status").asText()))
            ? StoredHistory.unlessDropped(() -> read(id)).flatMap(it -> it)
            : Optional.empty();
    if (found.isEmpty()) {
      return false;
    }
    for (LargeValue value : largeValuesOf(found.get())) {
      Optional<Bytes> content = StoredHistory.unlessDropped(() -> tasks.values().read(id, value));
      if (content.isEmpty()) {
        return false; // the run that had this value has ended
      }
      ObjectNode line = Console.MAPPER.createObjectNode().put("large", value.name());
      write(line.put("base64", content.get().toArray()));
    }
    write(lineOf(found.get()));
    return true;
  }

  private boolean isWanted(TaskStatus status) {
    return !status.terminal() || (withFailed && status == TaskStatus.FAILED);
  }

  /** Returns whether a task has failed after its undos, so that no retry can run it. */
  private static boolean isUndone(TaskView task, StoredHistory history) {
    return task.status() == TaskStatus.FAILED
        && !task.isStuck()
        && history.has(EntryKind.UNWIND.entry());
  }

  /** Reads until the parts fit: a task may continue as new, and a note moves later entries. */
  private Optional<Snapshot> read(String id) {
    TaskDetails before = details(id);
    for (int i = 0; i < MAX_READS; i++) {
      StoredHistory history = StoredHistory.read(tasks, id);
      boolean isWhole = history.pages() == 1 || beginsWith(StoredHistory.read(tasks, id), history);
      TaskDetails after = details(id);
      if (!isWanted(after.view().status()) || isUndone(after.view(), history)) {
        return Optional.empty();
      } else if (isWhole && after.payload().equals(before.payload())) {
        boolean isSameWait =
            after.view().attempt() == before.view().attempt()
                && after.awaitedSignals().equals(before.awaitedSignals());
        return Optional.of(
            new Snapshot(after, isSameWait ? history.waitingFor(after.awaitedSignals()) : history));
      }
      before = after;
    }
    throw new CliException(
        ExitCode.FAILED,
        "task '%s' has changed during each of %d reads; pause its kind for the export"
            .formatted(id, MAX_READS));
  }

  private static boolean beginsWith(StoredHistory later, StoredHistory earlier) {
    return callsOf(later)
        .limit(callsOf(earlier).count())
        .toList()
        .equals(callsOf(earlier).toList());
  }

  private static Stream<String> callsOf(StoredHistory history) {
    return history.entries().stream()
        .map(Claiming.Entry::name)
        .filter(it -> !EntryKind.of(it).has(EntryKind.Trait.REPLACING));
  }

  private TaskDetails details(String id) {
    return TaskCalls.details(tasks.get(id).json()).orElseThrow();
  }

  private List<LargeValue> largeValuesOf(Snapshot it) {
    Stream<Bytes> values =
        it.history().entries().stream()
            .filter(entry -> EntryKind.of(entry.name()).mayBeLarge())
            .map(Claiming.Entry::value);
    return Stream.concat(it.task().payload().stream(), values)
        .filter(any -> Behaviour.NOTES.isAt(level))
        .flatMap(value -> LargeValue.referredBy(value).stream())
        .distinct()
        .toList();
  }

  private ObjectNode lineOf(Snapshot snapshot) {
    TaskDetails task = snapshot.task();
    StoredHistory history = snapshot.history();
    boolean hasFailed = task.view().status() == TaskStatus.FAILED;
    List<Claiming.Entry> entries = new ArrayList<>(history.entries());
    if (hasFailed) {
      entries.add(new Claiming.Entry(EntryKind.RETRIED.entry(), Bytes.EMPTY));
    }
    TaskClaims.Claimed claimed =
        new TaskClaims.Claimed(
            task.view().id(),
            task.view().kind(),
            task.payload().orElse(Bytes.EMPTY),
            Math.max(1, task.view().attempt()),
            1,
            task.times().deadline(),
            task.metadata().traceparent(),
            task.metadata().tracestate(),
            task.metadata());
    Claiming.Run claim =
        new Claiming.Run(
            claimed,
            entries,
            false,
            List.of(),
            false,
            Behaviour.NOTES.isAt(level),
            Optional.of(level),
            List.of(),
            // A replay runs no step, so a stand-in serves, as for the token.
            Attempt.first(
                Optional.of("export:" + claimed.id()).filter(any -> Behaviour.SEEDS.isAt(level))));
    ObjectNode line = Console.MAPPER.createObjectNode();
    line.set("claim", Wire.write(claim));
    line.put("begun", history.hasBegun());
    List<String> signals = hasFailed ? List.of() : history.awaitedSignals();
    signals.forEach(line.putArray("signals")::add);
    return line;
  }

  private void write(JsonNode line) throws IOException {
    out.write(JsonFields.compact(line));
    out.write('\n');
  }
}
