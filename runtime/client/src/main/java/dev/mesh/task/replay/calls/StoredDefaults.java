package dev.mesh.task.replay.calls;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.roundtrip.ReadValue;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.task.replay.flow.CallGate;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.transfer.ValueTransfers;
import dev.mesh.wire.ExactJson;
import dev.mesh.wire.JsonFields;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Gives every run the defaults that a type has generated in the first one, such as a random id for
 * a field that the payload lacks. Each such reading is a step {@code mesh.defaults.N} with the
 * value {@code {"of": SOURCE, "fields": {POINTER: VALUE}}}. The source is the name of an entry, or
 * empty for the payload. Thread-safe.
 */
public final class StoredDefaults {
  private static final String STEP = "mesh.defaults.";
  private static final ObjectMapper MAPPER = ExactJson.newMapper();

  private final RunHistory history;
  private final RunHost host;
  private final CallGate gate;
  private final ValueTransfers values;
  private final RunWarnings warnings;
  private final BooleanSupplier isOnHandlerThread;
  private final Map<String, Map<String, JsonNode>> bySource = new ConcurrentHashMap<>();

  /** The number of the steps. Used only behind the gate. */
  private int count;

  public StoredDefaults(
      RunHistory history,
      RunHost host,
      CallGate gate,
      ValueTransfers values,
      RunWarnings warnings,
      BooleanSupplier isOnHandlerThread) {
    this.history = history;
    this.host = host;
    this.gate = gate;
    this.values = values;
    this.warnings = warnings;
    this.isOnHandlerThread = isOnHandlerThread;
  }

  /** Meets all steps of earlier runs at once, so that no change of a type leaves one out. */
  public void load() throws IOException {
    while (history.has(STEP + (count + 1))) {
      String name = STEP + ++count;
      history.replay(name);
      Bytes stored = values.unpack(history.find(name).orElseThrow().value());
      JsonNode step = MAPPER.readTree(stored.toArray());
      Map<String, JsonNode> fields = new LinkedHashMap<>();
      step.path("fields").forEachEntry(fields::put);
      remember(step.path("of").asText(), fields);
    }
  }

  private void remember(String source, Map<String, JsonNode> fields) {
    bySource.merge(
        source,
        fields,
        (earlier, later) -> {
          Map<String, JsonNode> all = new LinkedHashMap<>(earlier);
          later.forEach(all::putIfAbsent);
          return all;
        });
  }

  /** Reads a value with the defaults that are known for its source. */
  ReadValue read(String source, byte[] json, Type type) {
    return ReadValue.of(
        ReadValue.withDefaults(json, bySource.getOrDefault(source, Map.of())), type);
  }

  /**
   * Stores the defaults that a reading has generated, and returns whether there were any.
   *
   * @throws IllegalArgumentException if a strict kind has a default that cannot be kept, unless an
   *     earlier run has gone on from here
   */
  boolean keep(String source, ReadValue read, boolean isStrict) {
    ReadValue.Defaults generated = read.generatedDefaults();
    if (isStrict
        && generated.unkept().isPresent()
        && isBetweenCalls()
        && gate.quietCall(this::isAtEnd)) {
      throw new IllegalArgumentException(describe(source, generated.unkept().get()));
    }
    generated.unkept().ifPresent(it -> warn(source, it));
    Map<String, JsonNode> fields = generated.fields();
    if (fields.isEmpty()) {
      return false;
    }
    remember(source, fields);
    boolean mayStore = Behaviour.VALUE_ADDITIONS.isAt(host.level()) && isBetweenCalls();
    if (!mayStore || !gate.quietCall(() -> store(source, fields))) {
      warn(source, ReadValue.pathOf(fields.keySet().iterator().next()));
    }
    return true;
  }

  private boolean isBetweenCalls() {
    return isOnHandlerThread.getAsBoolean() && gate.isBetweenCalls();
  }

  private boolean isAtEnd() {
    return history.isReplayed() && !history.hasWaitAhead();
  }

  private void warn(String source, String path) {
    warnings.add(describe(source, path));
  }

  private static String describe(String source, String path) {
    return "the mesh cannot keep %s as it is: at '%s', its type generates a default, which differs in each run; send that field, or let a step return it"
        .formatted(source.isEmpty() ? "the payload" : "'%s'".formatted(source), path);
  }

  /** Stores nothing if an earlier run has gone on with other defaults. */
  private boolean store(String source, Map<String, JsonNode> fields) throws InterruptedException {
    if (!isAtEnd()) {
      return false;
    }
    ObjectNode step = MAPPER.createObjectNode().put("of", source);
    step.putObject("fields").setAll(fields);
    history.store(STEP + ++count, values.pack(Bytes.wrap(JsonFields.compact(step))));
    history.flush();
    return true;
  }
}
