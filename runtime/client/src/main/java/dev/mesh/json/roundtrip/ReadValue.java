package dev.mesh.json.roundtrip;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.MeshJson;
import dev.mesh.json.Views;
import dev.mesh.json.modules.Trailer;
import dev.mesh.json.modules.Trees;
import java.io.IOException;
import java.lang.reflect.Type;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** A value that a handler has read, and the ways in which its type differs from its JSON. */
public final class ReadValue {
  private static final long PRESENT_MILLIS = 60_000;

  private final byte[] json;
  private final Type type;
  private final Object value;
  private final Optional<Views> views;

  private ReadValue(byte[] json, Type type) {
    this.json = json;
    this.type = type;
    this.value = MeshJson.read(json, type);
    boolean isScalar = value == null || value instanceof String || value instanceof Number;
    this.views = isScalar ? Optional.empty() : Views.of(json, value, type);
  }

  /**
   * Reads a value.
   *
   * @throws IllegalArgumentException if the bytes are not JSON of this type
   */
  public static ReadValue of(byte[] json, Type type) {
    return new ReadValue(json, type);
  }

  public Object value() {
    return value;
  }

  // ---- renamed fields

  /** Refuses a value that has lost one field and lacks another, as it does after a rename. */
  public void checkNoneIsRenamed() {
    Optional<String> mismatch = mismatch();
    if (mismatch.isPresent()) {
      throw new IllegalArgumentException(
          mismatch.get() + "; keep the old fields, or give their names to @JsonAlias");
    }
  }

  /** Names the fields if a value has lost one and lacks another, as after a rename or a typo. */
  public Optional<String> mismatch() {
    return views
        .filter(any -> !value.getClass().isAnnotationPresent(JsonIgnoreProperties.class))
        .flatMap(it -> mismatch(it, Trailer.after(json).kept()));
  }

  /** A field that the last writer has only kept was not renamed by this reader. */
  private static Optional<String> mismatch(Views views, Set<String> kept) {
    List<String> lost = views.lost().stream().filter(it -> !kept.contains(it)).toList();
    if (!lost.isEmpty() && !views.missing().isEmpty()) {
      return Optional.of(
          "it has the fields %s, but the type has %s".formatted(lost, views.missing()));
    }
    return views.parts().flatMap(it -> mismatch(it, kept).stream()).findFirst();
  }

  // ---- generated defaults

  /**
   * What a type has generated for the fields that the JSON lacks, such as a random id or the time.
   *
   * @param fields the values, by their JSON pointers
   * @param unkept the path of a field that differs in each reading, even with these values
   */
  public record Defaults(Map<String, JsonNode> fields, Optional<String> unkept) {}

  /** Finds the generated defaults. A second reading tells them from constants. */
  public Defaults generatedDefaults() {
    Map<String, JsonNode> filled = new LinkedHashMap<>();
    views.ifPresent(it -> findFilled(it, JsonPointer.empty(), filled));
    if (filled.isEmpty()) {
      return new Defaults(filled, Optional.empty());
    }
    JsonNode again = new ReadValue(json, type).views.orElse(views.get()).seen();
    filled
        .entrySet()
        .removeIf(
            it -> again.at(it.getKey()).equals(it.getValue()) && !hasPresentTime(it.getValue()));
    try {
      if (!Comparison.isSame(value, readWith(filled))) {
        // A set has another order than its JSON, so an index may point to the wrong element.
        Optional<String> inElement =
            filled.keySet().stream()
                .map(ReadValue::pathOf)
                .filter(it -> it.contains("[]"))
                .findFirst();
        filled.keySet().removeIf(it -> pathOf(it).contains("[]"));
        return new Defaults(
            filled,
            Comparison.findDifference(readWith(filled), readWith(filled)).map(inElement::orElse));
      }
      return new Defaults(filled, Optional.empty());
    } catch (IllegalArgumentException cannotBeSet) {
      return new Defaults(Map.of(), Comparison.findDifference(value, readWith(Map.of())));
    }
  }

  private Object readWith(Map<String, JsonNode> defaults) {
    return MeshJson.read(withDefaults(json, defaults), type);
  }

  private static void findFilled(Views views, JsonPointer path, Map<String, JsonNode> filled) {
    if (views.stored().isObject()) {
      for (String field : Trees.fieldsOf(views.seen())) {
        if (views.stored().hasNonNull(field)) {
          findFilled(views.at(field), path.appendProperty(field), filled);
        } else if (!Trees.isUnset(views.seen().get(field))) {
          filled.put(path.appendProperty(field).toString(), views.seen().get(field));
        }
      }
    } else if (views.stored().isArray() && views.seen().isArray()) {
      for (int i = 0; i < views.seen().size(); i++) {
        findFilled(views.at(i), path.appendIndex(i), filled);
      }
    }
  }

  /** Finds a clock that is too coarse to differ between two readings. */
  private static boolean hasPresentTime(JsonNode node) {
    long now = System.currentTimeMillis();
    if (node.isNumber()) {
      return Math.abs(node.doubleValue() - (double) now) < PRESENT_MILLIS
          || Math.abs(node.doubleValue() * 1_000 - (double) now) < PRESENT_MILLIS;
    }
    String text =
        node.isArray()
            ? String.format(
                Locale.ROOT,
                "%d-%02d-%02d",
                node.path(0).asInt(),
                node.path(1).asInt(),
                node.path(2).asInt())
            : node.asText();
    LocalDate today = LocalDate.now(ZoneOffset.UTC);
    return Stream.of(-1, 0, 1).anyMatch(it -> text.startsWith(today.plusDays(it).toString()))
        || node.valueStream().anyMatch(ReadValue::hasPresentTime);
  }

  /** Returns a key of {@link #generatedDefaults} as the path that a warning names. */
  public static String pathOf(String pointer) {
    String path = "";
    for (JsonPointer rest = JsonPointer.compile(pointer); !rest.matches(); rest = rest.tail()) {
      path = Loss.entry(path, rest.getMatchingProperty());
    }
    return path;
  }

  /** Returns JSON with {@link #generatedDefaults} in the fields that it lacks. */
  public static byte[] withDefaults(byte[] json, Map<String, JsonNode> defaults) {
    if (defaults.isEmpty()) {
      return json;
    }
    try {
      JsonNode tree = Trees.MAPPER.readTree(json);
      defaults.forEach((path, it) -> {
        JsonPointer pointer = JsonPointer.compile(path);
        String field = pointer.last().getMatchingProperty();
        if (tree.at(pointer.head()) instanceof ObjectNode owner && !owner.hasNonNull(field)) {
          owner.set(field, it);
        }
      });
      return Trailer.after(json).appendTo(Trees.MAPPER.writeValueAsBytes(tree));
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot add its defaults: " + e.getMessage(), e);
    }
  }

  // ---- repeated submissions

  /** Returns whether a payload repeats a stored one, which has no trailer if 0.4 has sent it. */
  public static boolean repeats(byte[] stored, byte[] json, Type type) {
    return isSame(stored, json, type)
        || (Trailer.after(stored).equals(Trailer.NONE)
            && isSame(stored, Trailer.strip(json), type));
  }

  /** Returns whether two texts are the same value of a type, whatever the order of its sets. */
  public static boolean isSame(byte[] one, byte[] other, Type type) {
    try {
      return Comparison.isSame(MeshJson.read(one, type), MeshJson.read(other, type));
    } catch (IllegalArgumentException ofOtherType) {
      return false;
    }
  }
}
