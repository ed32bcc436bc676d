package dev.mesh.wire;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.DurationText;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Spelling;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Reads the fields of a JSON object. A missing or null field gives an empty result. A value of the
 * wrong type throws a {@link WireException} that names the field and the value.
 */
public final class JsonFields {
  private static final int MAX_BRIEF = 60;
  private static final ObjectMapper WRITER = new ObjectMapper();

  /** What the JDK's decoder writes for bytes that are not UTF-8. */
  private static final char REPLACEMENT = 0xFFFD;

  private JsonFields() {}

  /** Refuses unknown fields, because a misspelt field would otherwise be ignored. */
  public static void refuseUnknown(String what, JsonNode object, Set<String> known) {
    for (Map.Entry<String, JsonNode> field : object.properties()) {
      String name = field.getKey();
      if (!known.contains(name)) {
        throw new WireException(
            what + " has no field '" + name + "'; " + Spelling.remedy(name, known));
      }
    }
  }

  public static Optional<String> text(JsonNode object, String name) {
    Optional<String> text = string(object, name);
    return text.isEmpty() ? text : Optional.of(wellFormed(name, text.get()));
  }

  /**
   * Reads a message for people. Half of a surrogate pair is written out as an escape, because to
   * refuse it would lose the message.
   */
  public static Optional<String> note(JsonNode object, String name) {
    return string(object, name).map(text -> isWellFormed(text) ? text : escaped(text));
  }

  static Optional<String> string(JsonNode object, String name) {
    return find(object, name, JsonNode::isTextual, "a string").map(JsonNode::textValue);
  }

  /** Refuses half of a surrogate pair, which JSON can express and UTF-8 cannot. */
  public static String wellFormed(String name, String text) {
    if (!isWellFormed(text)) {
      throw new WireException(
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
    return text(object, name).map(text -> duration(name, text));
  }

  /** Parses the value of a field or of a query parameter. */
  public static Duration duration(String name, String text) {
    return DurationText.parse(text)
        .orElseThrow(() -> notA("a duration like 30s or PT30S", name, text));
  }

  static Optional<Instant> instant(JsonNode object, String name) {
    return text(object, name)
        .map(it -> parsed(name, it, Instant::parse, "a time like 2030-01-31T12:00:00Z"));
  }

  static Optional<URI> url(JsonNode object, String name) {
    return text(object, name).map(it -> url(name, it));
  }

  public static URI url(String name, String text) {
    return parsed(name, text, URI::create, "a URL like https://example.org/ended");
  }

  static Optional<PeerId> peer(JsonNode object, String name) {
    return text(object, name).map(it -> parsed(name, it, PeerId::new, "the id of a peer"));
  }

  private static <T> T parsed(String name, String text, Function<String, T> parser, String wanted) {
    try {
      return parser.apply(text);
    } catch (DateTimeException | IllegalArgumentException e) {
      throw notA(wanted, name, text);
    }
  }

  private static WireException notA(String wanted, String name, String text) {
    return new WireException("'%s' must be %s, not \"%.100s\"".formatted(name, wanted, text));
  }

  /** Reads a time, or a duration from {@code now}. */
  public static Optional<Instant> time(JsonNode object, String name, Instant now) {
    return text(object, name).map(text -> time(name, text, now));
  }

  /** Parses a time, or a duration from {@code now}. */
  public static Instant time(String name, String text, Instant now) {
    try {
      return DurationText.parse(text).map(now::plus).orElseGet(() -> Instant.parse(text));
    } catch (DateTimeException | ArithmeticException e) {
      throw new WireException(
          "'%s' must be a duration like 20s or a time like 2030-01-31T12:00:00Z, not \"%s\""
              .formatted(name, text));
    }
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
    JsonNode value = object.path(name);
    if (value.isMissingNode() || value.isNull()) {
      return List.of();
    }
    List<JsonNode> objects = new ArrayList<>(value.size());
    for (JsonNode element : value) {
      if (element.isObject()) {
        objects.add(element);
      }
    }
    if (!value.isArray() || objects.size() != value.size()) {
      throw wrongType(name, value, "an array of objects");
    }
    return objects;
  }

  private static WireException notWhole(String name, JsonNode value) {
    String wanted = value.isIntegralNumber() ? "a whole number nearer to 0" : "a whole number";
    return wrongType(name, value, wanted);
  }

  static WireException wrongType(String name, JsonNode value, String wanted) {
    return new WireException("'%s' must be %s, not %s".formatted(name, wanted, brief(value)));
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
      throw wrongType(name, value, "an array of strings");
    }
    return texts;
  }

  /**
   * Reads a field as bytes. A JSON string gives its text, and any other value gives its compact
   * JSON form. Alternatively, the bytes may be given as base64 in the field {@code <name>Base64}.
   * The {@link TypeNotes} in the field {@code <name>Types} become a part of the bytes.
   */
  public static Optional<Bytes> bytes(JsonNode object, String name) {
    Optional<Bytes> value = bytesWithoutNotes(object, name);
    Optional<String> notes = text(object, name + TypeFields.SUFFIX);
    return notes.isEmpty()
        ? value
        : notes.map(it -> new TypeNotes(value.orElse(Bytes.EMPTY), it).join(name));
  }

  private static Optional<Bytes> bytesWithoutNotes(JsonNode object, String name) {
    Optional<String> base64 = text(object, name + "Base64");
    Optional<JsonNode> value = find(object, name);
    if (base64.isPresent()) {
      if (value.isPresent()) {
        throw new WireException(
            "'%s' and '%sBase64' exclude each other; send only one".formatted(name, name));
      }
      return base64.map(text -> decode(name, text));
    }
    return value.map(it ->
        it.isTextual() ? Bytes.utf8(wellFormed(name, it.textValue())) : Bytes.wrap(compact(it)));
  }

  /** Writes a tree without white space. */
  public static byte[] compact(JsonNode json) {
    try {
      return WRITER.writeValueAsBytes(json);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("a tree can always be written", e);
    }
  }

  /** Writes bytes as text if they are UTF-8, else as base64 in the field {@code <name>Base64}. */
  public static void putBytes(ObjectNode json, String name, Bytes value) {
    byte[] bytes = value.toArray();
    Optional<String> text = utf8(bytes);
    if (text.isPresent()) {
      json.put(name, text.get());
    } else {
      putBase64(json, name, bytes);
    }
  }

  static void putBase64(ObjectNode json, String name, byte[] bytes) {
    json.put(name + "Base64", Base64.getEncoder().encodeToString(bytes));
  }

  /** Decodes bytes; empty if they are not UTF-8. */
  public static Optional<String> utf8(byte[] bytes) {
    String text = new String(bytes, StandardCharsets.UTF_8);
    boolean isExact =
        text.indexOf(REPLACEMENT) < 0
            || Arrays.equals(text.getBytes(StandardCharsets.UTF_8), bytes);
    return isExact ? Optional.of(text) : Optional.empty();
  }

  private static Bytes decode(String name, String base64) {
    try {
      return Bytes.wrap(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException e) {
      throw new WireException("'%sBase64' is not base64".formatted(name));
    }
  }

  static Optional<JsonNode> find(
      JsonNode object, String name, Predicate<JsonNode> hasType, String type) {
    Optional<JsonNode> value = find(object, name);
    if (value.isPresent() && !hasType.test(value.get())) {
      throw wrongType(name, value.get(), type);
    }
    return value;
  }

  static Optional<JsonNode> find(JsonNode object, String name) {
    JsonNode value = object.path(name);
    return value.isMissingNode() || value.isNull() ? Optional.empty() : Optional.of(value);
  }

  /** Returns the beginning of a value, for error messages. */
  public static String brief(JsonNode value) {
    String text = value.isMissingNode() ? "nothing" : value.toString();
    return text.length() <= MAX_BRIEF ? text : text.substring(0, MAX_BRIEF) + "...";
  }
}
