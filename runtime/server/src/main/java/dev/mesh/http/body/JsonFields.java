package dev.mesh.http.body;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.api.Problem;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.DurationText;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Reads the fields of a JSON object. A missing or null field gives an empty result. A value of the
 * wrong type throws a {@link Problem} that names the field and the value.
 */
public final class JsonFields {
  private static final int MAX_BRIEF = 60;

  private JsonFields() {}

  public static Optional<String> text(JsonNode object, String name) {
    return string(object, name).map(text -> wellFormed(name, text));
  }

  /**
   * Reads a message for people. Half of a surrogate pair is written out as an escape, because to
   * refuse it would lose the message.
   */
  public static Optional<String> note(JsonNode object, String name) {
    return string(object, name).map(text -> isWellFormed(text) ? text : escaped(text));
  }

  private static Optional<String> string(JsonNode object, String name) {
    return find(object, name, JsonNode::isTextual, "a string").map(JsonNode::textValue);
  }

  /** Refuses half of a surrogate pair, which JSON can express and UTF-8 cannot. */
  private static String wellFormed(String name, String text) {
    if (!isWellFormed(text)) {
      throw Problem.invalid(
          "'%s' has half of a surrogate pair, which is no text: \"%.100s\"; send whole characters, or bytes as base64"
              .formatted(name, escaped(text)));
    }
    return text;
  }

  private static boolean isWellFormed(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        return text.codePoints().noneMatch(JsonFields::isSurrogate);
      }
    }
    return true;
  }

  private static boolean isSurrogate(int codePoint) {
    return Character.getType(codePoint) == Character.SURROGATE;
  }

  private static String escaped(String text) {
    return text.codePoints()
        .mapToObj(it -> isSurrogate(it) ? "\\u%04x".formatted(it) : Character.toString(it))
        .collect(Collectors.joining());
  }

  public static Optional<Duration> duration(JsonNode object, String name) {
    return text(object, name).map(text -> Json.duration(name, text));
  }

  /** Reads a time, or a duration from {@code now}. */
  public static Optional<Instant> time(JsonNode object, String name, Instant now) {
    return text(object, name).map(text -> parseTime(name, text, now));
  }

  private static Instant parseTime(String name, String text, Instant now) {
    try {
      return DurationText.parse(text).map(now::plus).orElseGet(() -> Instant.parse(text));
    } catch (DateTimeException | ArithmeticException e) {
      throw Problem.invalid(
          "'%s' must be a duration like 20s or a time like 2030-01-31T12:00:00Z, not \"%s\""
              .formatted(name, text));
    }
  }

  /**
   * Returns how long a long-polling request may wait: the field {@code wait}, at most {@code max}.
   */
  public static Optional<Duration> waitOf(JsonNode object, Duration max) {
    return Json.waitOf(text(object, "wait"), max);
  }

  public static Optional<Integer> integer(JsonNode object, String name) {
    Optional<Long> value = number(object, name);
    if (value.filter(it -> it.intValue() != it).isPresent()) {
      throw notWhole(name, object.path(name));
    }
    return value.map(Long::intValue);
  }

  /** Reads a whole number. */
  public static Optional<Long> number(JsonNode object, String name) {
    Optional<JsonNode> value = find(object, name);
    if (value.filter(it -> !it.isIntegralNumber() || !it.canConvertToLong()).isPresent()) {
      throw notWhole(name, value.get());
    }
    return value.map(JsonNode::longValue);
  }

  public static Optional<Boolean> flag(JsonNode object, String name) {
    return find(object, name, JsonNode::isBoolean, "true or false").map(JsonNode::booleanValue);
  }

  public static Optional<Double> decimal(JsonNode object, String name) {
    return find(object, name, JsonNode::isNumber, "a number").map(JsonNode::doubleValue);
  }

  /** Reads an array of objects, which is empty if the field is missing. */
  public static List<JsonNode> objects(JsonNode object, String name) {
    return find(
            object,
            name,
            it -> it.isArray() && it.valueStream().allMatch(JsonNode::isObject),
            "an array of objects")
        .map(array -> array.valueStream().toList())
        .orElse(List.of());
  }

  private static Problem notWhole(String name, JsonNode value) {
    String wanted = value.isIntegralNumber() ? "a whole number nearer to 0" : "a whole number";
    return Problem.invalid("'%s' must be %s, not %s".formatted(name, wanted, brief(value)));
  }

  public static List<String> texts(JsonNode object, String name) {
    JsonNode value = object.path(name);
    if (value.isMissingNode() || value.isNull()) {
      return List.of();
    }
    List<String> texts = new ArrayList<>();
    for (JsonNode element : value) {
      if (element.isTextual()) {
        texts.add(wellFormed(name, element.textValue()));
      }
    }
    if (!value.isArray() || texts.size() != value.size()) {
      throw Problem.invalid(
          "'%s' must be an array of strings, not %s".formatted(name, brief(value)));
    }
    return texts;
  }

  /**
   * Reads a field as bytes. A JSON string gives its text, and any other value gives its compact
   * JSON form. Alternatively, the bytes may be given as base64 in the field {@code <name>Base64}.
   */
  public static Optional<Bytes> bytes(JsonNode object, String name) {
    Optional<String> base64 = text(object, name + "Base64");
    Optional<JsonNode> value = find(object, name);
    if (base64.isPresent()) {
      if (value.isPresent()) {
        throw Problem.invalid(
            "'%s' and '%sBase64' exclude each other; send only one".formatted(name, name));
      }
      return base64.map(text -> decode(name, text));
    }
    return value.map(
        it ->
            it.isTextual()
                ? Bytes.utf8(wellFormed(name, it.textValue()))
                : Bytes.wrap(Json.bytes(it)));
  }

  private static Bytes decode(String name, String base64) {
    try {
      return Bytes.wrap(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException e) {
      throw Problem.invalid("'%sBase64' is not base64".formatted(name));
    }
  }

  private static Optional<JsonNode> find(
      JsonNode object, String name, Predicate<JsonNode> hasType, String type) {
    Optional<JsonNode> value = find(object, name);
    if (value.filter(hasType.negate()).isPresent()) {
      throw Problem.invalid("'%s' must be %s, not %s".formatted(name, type, brief(value.get())));
    }
    return value;
  }

  private static Optional<JsonNode> find(JsonNode object, String name) {
    JsonNode value = object.path(name);
    return value.isMissingNode() || value.isNull() ? Optional.empty() : Optional.of(value);
  }

  /** Returns the beginning of a value, for error messages. */
  public static String brief(JsonNode value) {
    String text = value.isMissingNode() ? "nothing" : value.toString();
    return text.length() <= MAX_BRIEF ? text : text.substring(0, MAX_BRIEF) + "...";
  }
}
