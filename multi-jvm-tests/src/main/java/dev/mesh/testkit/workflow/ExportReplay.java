package dev.mesh.testkit.workflow;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.wire.Wire;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Replays a file of {@code mesh export}, one task at a time; see {@code runtime/docs/histories.md}.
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

  private final Path file;
  private final KitWorker worker;
  private final Map<String, Bytes> values = new HashMap<>();
  private final List<String> named = new ArrayList<>();
  private int tasks;
  private int stopped;

  ExportReplay(Path file, KitWorker worker) {
    this.file = file;
    this.worker = worker;
  }

  /** Returns the number of tasks, or throws if any would stop. */
  int run() throws IOException {
    try (BufferedReader lines =
        new BufferedReader(
            new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
      if (parse(Objects.requireNonNullElse(lines.readLine(), "")).path("meshExport").asInt()
          != FORMAT) {
        throw new IllegalArgumentException(unreadable());
      }
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        take(parse(line));
      }
    }
    if (stopped > 0) {
      throw new AssertionError(
          "%d of %d tasks in '%s' would stop:%s%s"
              .formatted(
                  stopped,
                  tasks,
                  file,
                  String.join("", named),
                  stopped > MAX_NAMED ? "\n  and %d more".formatted(stopped - MAX_NAMED) : ""));
    }
    return tasks;
  }

  private JsonNode parse(String line) {
    try {
      return JSON.readTree(line);
    } catch (JsonProcessingException e) {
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
    Optional<String> why =
        handler.isEmpty()
            ? Optional.of("its kind has no handler; register one, or export only other kinds")
            : new DryRun(claim, values, worker.interceptorsOf(claim.task().kind()))
                .whyStops(handler.get(), line.path("begun").asBoolean(), signals);
    values.clear();
    tasks++;
    if (why.isPresent() && ++stopped <= MAX_NAMED) {
      named.add(
          "\n  task '%s' of kind '%s': %s"
              .formatted(claim.task().id(), claim.task().kind(), why.get()));
    }
  }
}
