package dev.mesh.testkit.workflow;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.client.TextFile;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.testkit.workflow.DryRun.Finding;
import dev.mesh.wire.Wire;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Replays a file of {@code mesh export}, one task at a time; see {@code
 * runtime/docs/internals/histories.md}.
 */
final class ExportReplay {
  private static final int FORMAT = 1;
  private static final int MAX_NAMED = 1_000;
  private static final ObjectMapper JSON = new ObjectMapper();

  static {
    JSON.getFactory()
        .setStreamReadConstraints(
            StreamReadConstraints.builder().maxStringLength(Integer.MAX_VALUE).build());
  }

  /** Counts tasks, and keeps the reasons of the first ones. */
  private static final class Findings {
    private final StringBuilder named = new StringBuilder();
    private int count;

    void add(TaskClaims.Claimed task, String why) {
      if (++count <= MAX_NAMED) {
        named.append("\n  task '%s' of kind '%s': %s".formatted(task.id(), task.kind(), why));
      }
    }

    String list() {
      return named + (count > MAX_NAMED ? "\n  and %d more".formatted(count - MAX_NAMED) : "");
    }
  }

  private final Path file;
  private final KitWorker worker;
  private final Compat compat;
  private final Map<String, Bytes> values = new HashMap<>();
  private final Findings stopped = new Findings();
  private final Findings unchecked = new Findings();
  private int tasks;

  ExportReplay(Path file, KitWorker worker, Compat compat) {
    this.file = file;
    this.worker = worker;
    this.compat = compat;
  }

  /** Throws if any task would stop. */
  ReplayResult run() throws IOException {
    try (InputStream in = Files.newInputStream(file);
        BufferedReader lines = TextFile.reader(in)) {
      if (next(lines).path("meshExport").asInt() != FORMAT) {
        throw new IllegalArgumentException(unreadable());
      }
      JsonNode line = next(lines);
      while (!line.has("tasks")) {
        take(line);
        line = next(lines);
      }
      if (line.get("tasks").asInt(-1) != tasks || !lines.lines().allMatch(String::isBlank)) {
        throw new IllegalArgumentException(unreadable());
      }
    }
    String doubts =
        unchecked.count == 0
            ? ""
            : "\nthe replay cannot know whether %d would stop:%s"
                .formatted(unchecked.count, unchecked.list());
    if (stopped.count > 0) {
      throw new AssertionError(
          "%d of %d tasks in '%s' would stop:%s%s"
              .formatted(stopped.count, tasks, file, stopped.list(), doubts));
    }
    int passed = tasks - unchecked.count;
    String report = "%d of %d tasks in '%s' have passed%s".formatted(passed, tasks, file, doubts);
    if (unchecked.count > 0) {
      KitLog.warn(report);
    }
    return new ReplayResult(passed, unchecked.count, report);
  }

  private JsonNode next(BufferedReader lines) throws IOException {
    try {
      return JSON.readTree(TextFile.withoutMark(Objects.requireNonNullElse(lines.readLine(), "")));
    } catch (JsonProcessingException | CharacterCodingException e) {
      throw new IllegalArgumentException(unreadable(), e);
    }
  }

  private String unreadable() {
    return "'%s' is no whole export that this kit can read; write it with 'mesh export' of the kit's release"
        .formatted(file);
  }

  private void take(JsonNode line) throws IOException {
    if (line.has("large")) {
      values.put(line.get("large").asText(), Bytes.wrap(line.required("base64").binaryValue()));
      return;
    } else if (!line.has("claim")) {
      throw new IllegalArgumentException(unreadable());
    }
    Claiming.Run claim = Wire.read(line.get("claim"), Claiming.Run.class);
    List<String> signals = line.path("signals").valueStream().map(JsonNode::asText).toList();
    Optional<TaskHandler> handler = worker.handlerOf(claim.task().kind());
    Optional<Finding> finding =
        handler.isEmpty()
            ? Finding.stop("its kind has no handler; register one, or export only other kinds")
            : new DryRun(claim, values, worker.interceptorsOf(claim.task().kind()))
                .with(compat)
                .check(handler.get(), line.path("begun").asBoolean(), signals);
    values.clear();
    tasks++;
    finding.ifPresent(it -> (it.stops() ? stopped : unchecked).add(claim.task(), it.why()));
  }
}
