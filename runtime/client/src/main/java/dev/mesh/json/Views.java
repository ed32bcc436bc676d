package dev.mesh.json;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.json.modules.Trees;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * The JSON of a value as it is stored, and as its type sees it. The second comes from writing the
 * value again, so this works with any mapper.
 */
@API(status = API.Status.INTERNAL)
public record Views(JsonNode stored, JsonNode seen) {
  /** Returns both views; empty if they are the same, or if the type can only be read. */
  public static Optional<Views> of(byte[] stored, Object value, Type type) {
    try {
      byte[] seen = ProcessMapper.write(value, type);
      return Arrays.equals(stored, seen)
          ? Optional.empty()
          : Optional.of(new Views(Trees.read(stored), Trees.read(seen)));
    } catch (IOException | IllegalArgumentException notWritable) {
      return Optional.empty();
    }
  }

  public Views at(String field) {
    return new Views(stored.path(field), seen.path(field));
  }

  public Views at(int index) {
    return new Views(stored.path(index), seen.path(index));
  }

  public Stream<Views> parts() {
    return seen.isArray()
        ? Elements.of(this).stream()
        : Trees.fieldsOf(seen).stream().map(this::at);
  }

  /** Returns the stored fields that the type does not have. */
  public List<String> unknown() {
    return Trees.fieldsOf(stored).stream().filter(it -> !seen.has(it)).toList();
  }

  /** Returns those of the unknown fields that have a value. */
  public List<String> lost() {
    return unknown().stream().filter(it -> !Trees.isUnset(stored.get(it))).toList();
  }

  /** Returns the fields of the type that are not stored, and have no value. */
  public List<String> missing() {
    return Trees.fieldsOf(seen).stream()
        .filter(it -> !stored.has(it) && Trees.isUnset(seen.get(it)))
        .filter(it -> Trees.readKey(it).isEmpty())
        .toList();
  }

  /** Refuses an object that has nothing in common with the type that it was read as. */
  static void checkSomeAreKnown(byte[] json, Object value, Type type) {
    boolean isChecked =
        json.length > 0
            && json[0] == '{'
            && value != null
            && !(value instanceof Map)
            && !value.getClass().isAnnotationPresent(JsonIgnoreProperties.class);
    Views views = isChecked ? of(json, value, type).orElse(null) : null;
    if (views != null
        && !views.stored().isEmpty()
        && !views.seen().isEmpty()
        && views.missing().size() == views.seen().size()) {
      throw new IllegalArgumentException(
          "it has the fields %s, and none of %s; read it as the type that was sent"
              .formatted(views.unknown(), views.missing()));
    }
  }
}
