package dev.mesh.task.replay.history;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.modules.Trees;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.task.Task;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.StepRequest;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * Lets a later run recognize a child, see {@link Started.Child}. A child without a name whose
 * payload differs between runs is still the same child, unless something else explains the
 * difference better. An instance belongs to one run.
 */
public final class ChildChecks {
  /** The kind under which the ledger keeps a task with an agreement. */
  private static final String AGREE = "agree";

  private static final ObjectMapper SORTED =
      JsonMapper.builder()
          .enable(JsonNodeFeature.WRITE_PROPERTIES_SORTED)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  private static final int MAX_WARNED = 1_000;

  /** The kinds of the children whose changing payload was logged. */
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  private final RunHistory history;
  private final RunHost host;
  private final RunEnd end;

  /** The entries of the children that this run has taken despite their payloads, by check. */
  private final Map<String, String> loose = new HashMap<>();

  /** The last position of each check in the history; filled when a payload first differs. */
  private final Map<String, Integer> positions = new HashMap<>();

  public ChildChecks(RunHistory history, RunHost host, RunEnd end) {
    this.history = history;
    this.host = host;
    this.end = end;
  }

  /** Stops the run if a request is not the child at its place. Call it before the replay. */
  public void check(StepRequest.Child asked) {
    Optional<Started.Child> stored = storedAt(asked.name());
    if (stored.filter(it -> matches(asked, it)).isPresent()) {
      return;
    } else if (loose.containsKey(asked.check())) {
      throw end.wrongVersion(
          "the handler asks for a task of kind '%s' as '%s', which an earlier run has started as '%s'; let older tasks take their old way (steps.version tells them apart), and retry this task"
              .formatted(asked.task().kind(), asked.name(), loose.get(asked.check())));
    } else if (stored.isEmpty()) {
      return;
    }
    String kind = stored.get().check().split("/", 2)[0];
    if (!kind.equals(asked.task().kind())) {
      throw wrongVersion(asked, stored.get(), "the kind '" + kind + "'");
    } else if (fitsElsewhere(asked)) {
      throw wrongVersion(asked, stored.get(), "another payload");
    }
    loose.put(stored.get().check(), asked.name());
    if (WARNED.size() < MAX_WARNED && WARNED.add(kind)) {
      host.warn(
          "the handler gives task '%s' another payload than an earlier run did, and gets the result for the earlier one; let a step return what can differ between runs, or give the child a name"
              .formatted(stored.get().id()));
    }
  }

  private Optional<Started.Child> storedAt(String entry) {
    return history.find(EntryKind.START.entry(entry)).map(it -> Started.Child.of(it.value()));
  }

  /** Returns whether the call has moved among the other entries, or a later child has its check. */
  private boolean fitsElsewhere(StepRequest.Child asked) {
    if (positions.isEmpty()) {
      for (int number = 1; storedAt(EntryKind.RUN.entry("" + number)).isPresent(); number++) {
        String entry = EntryKind.RUN.entry("" + number);
        positions.put(
            storedAt(entry).get().check(), history.positionOf(EntryKind.START.entry(entry)));
      }
    }
    int position = history.positionOf(asked.entry());
    return history.isBehind(asked.entry())
        || history.hasUnreplayedBefore(position)
        || positions.getOrDefault(asked.check(), -1) > position;
  }

  private Error wrongVersion(StepRequest.Child asked, Started.Child stored, String difference) {
    return end.wrongVersion(
        "the handler asks for a task of kind '%s' as '%s', but an earlier run has started task '%s' there, with %s; let older tasks take their old way (steps.version tells them apart), and retry this task"
            .formatted(asked.task().kind(), asked.name(), stored.id(), difference));
  }

  /**
   * Returns the check of a child without a name: its kind, and a hash of its payload. Fields
   * without a value do not count, so that the payload's type can get another field.
   */
  public static String ofContent(Task child) {
    return check(child, ChildChecks::withoutUnsetFields);
  }

  private static String check(Task child, UnaryOperator<JsonNode> change) {
    byte[] payload = sorted(child.payload().toArray(), change);
    return "%s/%08x%08x"
        .formatted(child.kind(), sum(new CRC32(), payload), sum(new CRC32C(), payload));
  }

  /** Sorts the fields of JSON, because the order of a map's entries may differ between JVMs. */
  private static byte[] sorted(byte[] payload, UnaryOperator<JsonNode> change) {
    try {
      return SORTED.writeValueAsBytes(change.apply(SORTED.readValue(payload, JsonNode.class)));
    } catch (IOException noJson) {
      return payload;
    }
  }

  private static JsonNode withoutUnsetFields(JsonNode json) {
    json.forEach(ChildChecks::withoutUnsetFields);
    if (json instanceof ObjectNode object) {
      object.properties().removeIf(it -> Trees.isUnset(it.getValue()));
    }
    return json;
  }

  private static long sum(Checksum checksum, byte[] bytes) {
    checksum.update(bytes);
    return checksum.getValue();
  }

  /** Returns whether a request is the child that an earlier run has started. */
  static boolean matches(StepRequest.Child asked, Started.Child stored) {
    Task task = asked.task();
    // A child that a handler of data format 4 has started is known only by its kind.
    String kind = task.peer().agreement().isPresent() ? AGREE : task.kind();
    return stored.check().equals(asked.check())
        || stored.check().equals(kind)
        || earlierChecks(task).anyMatch(stored.check()::equals);
  }

  /** Returns the checks that earlier builds may have stored. They hashed all fields. */
  private static Stream<String> earlierChecks(Task child) {
    try {
      return Release02Times.forms(SORTED.readValue(child.payload().toArray(), JsonNode.class))
          .map(form -> check(child, any -> form));
    } catch (IOException noJson) {
      return Stream.empty();
    }
  }

  /** Returns whether a check covers the payload, which that of data format 4 does not. */
  static boolean hasPayload(Started.Child stored) {
    return stored.check().contains("/");
  }
}
