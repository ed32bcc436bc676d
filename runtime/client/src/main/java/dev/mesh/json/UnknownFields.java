package dev.mesh.json;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * Finds the cases in which skipping an unknown field would lose data. It works with any mapper: it
 * writes a value again, and compares that JSON with the JSON that the value was read from.
 */
@API(status = API.Status.INTERNAL)
public final class UnknownFields {
  private static final ObjectMapper TREES =
      JsonMapper.builder()
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  /** The JSON as it is stored, and as the type sees it. */
  private record Views(JsonNode stored, JsonNode seen) {
    Views at(String field) {
      return new Views(stored.path(field), seen.path(field));
    }

    Views at(int index) {
      return new Views(stored.path(index), seen.path(index));
    }

    List<String> unknown() {
      return fieldsOf(stored).stream().filter(it -> !seen.has(it)).toList();
    }

    List<String> missing() {
      return fieldsOf(seen).stream()
          .filter(it -> !stored.has(it) && isUnset(seen.get(it)))
          .toList();
    }
  }

  private UnknownFields() {}

  /** Returns whether a value is what a field gets that the JSON does not have. */
  public static boolean isUnset(JsonNode value) {
    return value.isNull()
        || (value.isBoolean() && !value.booleanValue())
        || (value.isNumber() && value.decimalValue().signum() == 0)
        || (value.isContainerNode() && value.isEmpty());
  }

  /** Refuses an object that has nothing in common with the type that it was read as. */
  static void checkSomeAreKnown(byte[] json, Object value) {
    boolean hasFields = json.length > 0 && json[0] == '{' && !(value instanceof Map);
    Views views = hasFields && isChecked(value) ? views(json, value).orElse(null) : null;
    if (views != null
        && !views.stored().isEmpty()
        && !views.seen().isEmpty()
        && views.missing().size() == views.seen().size()) {
      throw new IllegalArgumentException(
          "it has the fields %s, and none of %s; read it as the type that was sent"
              .formatted(views.unknown(), views.missing()));
    }
  }

  /** Refuses a value that has lost one field and lacks another, as it does after a rename. */
  public static void checkNoneIsRenamed(byte[] json, Object value) {
    Optional<String> mismatch = mismatch(json, value);
    if (mismatch.isPresent()) {
      throw new IllegalArgumentException(
          mismatch.get() + "; keep the old fields, or give their names to @JsonAlias");
    }
  }

  /** Names the fields if a value has lost one and lacks another, as after a rename or a typo. */
  public static Optional<String> mismatch(byte[] json, Object value) {
    return isChecked(value)
        ? views(json, value).flatMap(UnknownFields::mismatch)
        : Optional.empty();
  }

  private static Optional<String> mismatch(Views views) {
    List<String> lost =
        views.unknown().stream().filter(it -> !isUnset(views.stored().get(it))).toList();
    if (!lost.isEmpty() && !views.missing().isEmpty()) {
      return Optional.of(
          "it has the fields %s, but the type has %s".formatted(lost, views.missing()));
    }
    Stream<Views> parts =
        views.seen().isArray()
            ? IntStream.range(0, views.seen().size()).mapToObj(views::at)
            : fieldsOf(views.seen()).stream().map(views::at);
    return parts.flatMap(it -> mismatch(it).stream()).findFirst();
  }

  private static boolean isChecked(Object value) {
    return value != null && !value.getClass().isAnnotationPresent(JsonIgnoreProperties.class);
  }

  /**
   * Writes the next value of a stored one, with the stored fields that its type does not know. An
   * element of a list keeps such fields only while it is unchanged.
   */
  public static <T> byte[] writeOver(byte[] stored, Class<T> type, T next) {
    byte[] plain = MeshJson.write(next);
    try {
      Optional<Views> views = views(stored, MeshJson.read(stored, type));
      if (views.isEmpty()) {
        return plain;
      }
      byte[] merged = TREES.writeValueAsBytes(merge(views.get(), TREES.readTree(plain)));
      // A field that seems unknown may be an alias, whose old value must not come back.
      return Arrays.equals(rewritten(merged, type), rewritten(plain, type)) ? merged : plain;
    } catch (IOException | IllegalArgumentException doesNotFit) {
      return plain;
    }
  }

  private static byte[] rewritten(byte[] json, Class<?> type) {
    return MeshJson.write(MeshJson.read(json, type));
  }

  private static JsonNode merge(Views old, JsonNode next) {
    if (next instanceof ObjectNode object && old.seen().isObject()) {
      fieldsOf(object).forEach(it -> object.set(it, merge(old.at(it), object.get(it))));
      old.unknown().forEach(it -> object.putIfAbsent(it, old.stored().get(it)));
    } else if (next instanceof ArrayNode array && old.stored().size() == old.seen().size()) {
      Map<JsonNode, Deque<Views>> elements = new HashMap<>();
      for (int i = 0; i < old.seen().size(); i++) {
        elements.computeIfAbsent(old.seen().path(i), any -> new ArrayDeque<>()).add(old.at(i));
      }
      for (int i = 0; i < array.size(); i++) {
        Deque<Views> same = elements.get(array.get(i));
        if (same != null && !same.isEmpty()) {
          array.set(i, merge(same.remove(), array.get(i)));
        }
      }
    }
    return next;
  }

  /** Returns both views; empty if they are the same, or if the type can only be read. */
  private static Optional<Views> views(byte[] stored, Object value) {
    try {
      byte[] seen = MeshJson.write(value);
      return Arrays.equals(stored, seen)
          ? Optional.empty()
          : Optional.of(new Views(TREES.readTree(stored), TREES.readTree(seen)));
    } catch (IOException | IllegalArgumentException notWritable) {
      return Optional.empty();
    }
  }

  private static List<String> fieldsOf(JsonNode node) {
    return node.properties().stream().map(Map.Entry::getKey).toList();
  }
}
