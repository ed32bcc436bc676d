package dev.mesh.wire;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Reads and writes the values of fields by their Java types. {@link Wire} has the table. */
final class Values {

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /**
   * A type without parts.
   *
   * @param absent the value of an absent field; null if the field must be there
   */
  private record Scalar(BiFunction<JsonNode, String, Optional<?>> reader, Object absent) {}

  private static final Map<Type, Scalar> SCALARS =
      Map.ofEntries(
          Map.entry(int.class, new Scalar(JsonFields::integer, 0)),
          Map.entry(Integer.class, new Scalar(JsonFields::integer, 0)),
          Map.entry(long.class, new Scalar(JsonFields::number, 0L)),
          Map.entry(Long.class, new Scalar(JsonFields::number, 0L)),
          Map.entry(double.class, new Scalar(JsonFields::decimal, 0.0)),
          Map.entry(Double.class, new Scalar(JsonFields::decimal, 0.0)),
          Map.entry(boolean.class, new Scalar(JsonFields::flag, false)),
          Map.entry(Boolean.class, new Scalar(JsonFields::flag, false)),
          Map.entry(String.class, new Scalar(JsonFields::text, "")),
          Map.entry(Bytes.class, new Scalar(JsonFields::bytes, Bytes.EMPTY)),
          Map.entry(Duration.class, new Scalar(JsonFields::duration, Duration.ZERO)),
          Map.entry(Instant.class, new Scalar(JsonFields::instant, null)),
          Map.entry(URI.class, new Scalar(JsonFields::url, null)),
          Map.entry(PeerId.class, new Scalar(JsonFields::peer, null)),
          Map.entry(JsonNode.class, new Scalar(JsonFields::find, MissingNode.getInstance())));

  /** The constants of each enum as they are written, by their ordinals. */
  private static final ClassValue<List<String>> CONSTANTS =
      new ClassValue<>() {
        @Override
        protected List<String> computeValue(Class<?> type) {
          return Stream.of(type.getEnumConstants())
              .map(it -> ((Enum<?>) it).name().toLowerCase(Locale.ROOT).replace('_', '-'))
              .toList();
        }
      };

  private Values() {}

  @SuppressWarnings("EnumOrdinal") // no ordinal leaves this process
  static String text(Enum<?> constant) {
    return CONSTANTS.get(constant.getDeclaringClass()).get(constant.ordinal());
  }

  static JsonNode write(Object value) {
    return switch (value) {
      case String _, Duration _, PeerId _, URI _ -> NODES.textNode(value.toString());
      case Instant it -> NODES.textNode(InstantText.of(it));
      case Integer it -> NODES.numberNode(it);
      case Long it -> NODES.numberNode(it);
      case Double it -> NODES.numberNode(it);
      case Boolean it -> NODES.booleanNode(it);
      case Enum<?> it -> NODES.textNode(Wire.text(it));
      case JsonNode it -> it;
      case Record it -> Wire.write(it);
      case Collection<?> all -> {
        ArrayNode array = NODES.arrayNode();
        for (Object element : all) {
          array.add(write(element));
        }
        yield array;
      }
      case Map<?, ?> all -> {
        ObjectNode object = NODES.objectNode();
        all.forEach((key, it) -> object.set(key.toString(), write(it)));
        yield object;
      }
      default ->
          throw new IllegalArgumentException(value.getClass() + " has no form in JSON; see Wire");
    };
  }

  static boolean isUnset(Object value) {
    Scalar scalar = SCALARS.get(value.getClass());
    return (scalar != null && value.equals(scalar.absent()))
        || value instanceof MissingNode
        || (value instanceof Collection<?> all && all.isEmpty())
        || (value instanceof Map<?, ?> map && map.isEmpty());
  }

  /** Reads a field of an object; empty if the field is absent or null. */
  static Optional<?> read(JsonNode object, String name, Type type, boolean isStrict) {
    if (!object.hasNonNull(name)) {
      return Optional.empty();
    }
    Class<?> raw = rawOf(type);
    if (type == String.class && !isStrict) {
      return JsonFields.string(object, name);
    } else if (SCALARS.containsKey(type)) {
      return SCALARS.get(type).reader().apply(object, name);
    } else if (raw.isEnum()) {
      return Optional.of(constant(name, JsonFields.text(object, name).orElseThrow(), raw));
    } else if (raw == List.class || raw == Set.class) {
      List<?> all = list(object, name, elementOf(type), isStrict);
      return Optional.of(
          raw == List.class ? all : Collections.unmodifiableSet(new LinkedHashSet<>(all)));
    }
    return Optional.of(ofObject(object.get(name), name, type, isStrict));
  }

  /** Reads a value that must be an object: a record, a map or a tree. */
  private static Object ofObject(JsonNode value, String name, Type type, boolean isStrict) {
    Class<?> raw = rawOf(type);
    Wire.Described described = raw.getAnnotation(Wire.Described.class);
    boolean isExact = isStrict && described != null && described.as().isEmpty();
    if (!value.isObject() || (isExact && !hasExactly(value, raw))) {
      throw JsonFields.wrongType(
          name, value, described == null ? "an object" : "an object like " + described.like());
    } else if (raw == ObjectNode.class) {
      return value;
    } else if (raw == Map.class) {
      return map(value, elementOf(type), isStrict);
    }
    String what = described == null ? "'" + name + "'" : described.as();
    Class<? extends Record> record = raw.asSubclass(Record.class);
    return isStrict ? Wire.parse(what, value, record) : Wire.read(value, record);
  }

  private static boolean hasExactly(JsonNode object, Class<?> record) {
    Set<String> names = RecordForm.of(record).names();
    return object.size() == names.size() && names.stream().allMatch(object::hasNonNull);
  }

  static Object constant(String name, String text, Class<?> type) {
    List<String> all = CONSTANTS.get(type);
    if (!all.contains(text)) {
      String choices = String.join(", ", all).replaceFirst(", (?!.*,)", " or ");
      throw new WireException("'%s' must be %s, not \"%.100s\"".formatted(name, choices, text));
    }
    return type.getEnumConstants()[all.indexOf(text)];
  }

  private static List<?> list(JsonNode object, String name, Type element, boolean isStrict) {
    if (element == String.class && isStrict) {
      return JsonFields.texts(object, name);
    }
    if (element == ObjectNode.class
        || (!SCALARS.containsKey(element) && rawOf(element).isRecord())) {
      List<Object> all = new ArrayList<>();
      for (JsonNode value : JsonFields.objects(object, name)) {
        all.add(ofObject(value, name, element, isStrict));
      }
      return Collections.unmodifiableList(all);
    }
    return JsonFields.find(object, name, JsonNode::isArray, "an array")
        .orElseThrow()
        .valueStream()
        .map(it -> present(NODES.objectNode().set(name, it), name, element, isStrict))
        .toList();
  }

  private static Map<String, Object> map(JsonNode object, Type element, boolean isStrict) {
    Map<String, Object> all = new LinkedHashMap<>();
    object.fieldNames().forEachRemaining(it -> all.put(it, present(object, it, element, isStrict)));
    return Collections.unmodifiableMap(all);
  }

  private static Object present(JsonNode object, String name, Type type, boolean isStrict) {
    Optional<?> value = read(object, name, type, isStrict);
    return value.isPresent() ? value.get() : absent(name, type);
  }

  /** Returns the value of a field that is absent, or throws if its type has no such value. */
  static Object absent(String name, Type type) {
    Class<?> raw = rawOf(type);
    Scalar scalar = SCALARS.get(type);
    if (scalar != null && scalar.absent() != null) {
      return scalar.absent();
    } else if (scalar != null || raw.isEnum()) {
      throw new WireException("'%s' is missing; add it".formatted(name));
    }
    if (raw == List.class || raw == Set.class) {
      return raw == List.class ? List.of() : Set.of();
    }
    return raw == Map.class
        ? Collections.emptyMap()
        : ofObject(NODES.objectNode(), name, type, false);
  }

  /** Returns the last type argument, such as the values' type of a map. */
  static Type elementOf(Type type) {
    Type[] arguments = ((ParameterizedType) type).getActualTypeArguments();
    return arguments[arguments.length - 1];
  }

  private static Class<?> rawOf(Type type) {
    return (Class<?>) (type instanceof ParameterizedType it ? it.getRawType() : type);
  }
}
