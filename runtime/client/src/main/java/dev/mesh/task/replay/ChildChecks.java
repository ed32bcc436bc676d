package dev.mesh.task.replay;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.UnknownFields;
import dev.mesh.protocols.tasks.ledger.Started;
import dev.mesh.task.Task;
import java.io.IOException;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/** Lets a later run recognize a child, see {@link Started.Child}. */
final class ChildChecks {
  /** The kind under which the ledger keeps a task with an agreement. */
  private static final String AGREE = "agree";

  private static final ObjectMapper SORTED =
      JsonMapper.builder()
          .enable(JsonNodeFeature.WRITE_PROPERTIES_SORTED)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  private ChildChecks() {}

  /**
   * Returns the check of a child without a name: its kind, and a hash of its payload. Fields
   * without a value do not count, so that the payload's type can get another field.
   */
  static String ofContent(Task child) {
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
      object.properties().removeIf(it -> UnknownFields.isUnset(it.getValue()));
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
      return OldTimes.forms(SORTED.readValue(child.payload().toArray(), JsonNode.class))
          .map(form -> check(child, any -> form));
    } catch (IOException noJson) {
      return Stream.empty();
    }
  }

  /** Returns whether a check covers the payload, which that of data format 4 does not. */
  static boolean hasPayload(Started.Child stored) {
    return stored.check().contains("/");
  }

  /** Says how the stored child differs from the request. */
  static String difference(StepRequest.Child asked, Started.Child stored) {
    String kind = stored.check().split("/", 2)[0];
    return kind.equals(asked.task().kind()) ? "another payload" : "the kind '" + kind + "'";
  }
}
