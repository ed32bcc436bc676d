package dev.mesh.task.failure;

import static dev.mesh.task.failure.ExceptionFields.CAUSE;
import static dev.mesh.task.failure.ExceptionFields.STACK_TRACE;
import static dev.mesh.task.failure.ExceptionFields.SUPPRESSED;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.json.JsonValues;
import dev.mesh.json.MeshJson;
import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Rebuilds one exception from the tree of a {@link ValueWriter}. Of the classes that the tree
 * names, it creates only exceptions, without their constructors, records, and {@link ClientParts}.
 */
final class ValueReader {
  private final ClassFinder classes;

  /** Whether a container lacks its lost items. Otherwise it has null in their places. */
  private final boolean dropsLostItems;

  private final Map<Integer, JsonNode> numbered = new HashMap<>();
  private final IdentityHashMap<JsonNode, Object> objects = new IdentityHashMap<>();

  /** The number of values that were read as null because the writer has left them out. */
  private int lost;

  private int depth;

  private ValueReader(ClassFinder classes, boolean dropsLostItems) {
    this.dropsLostItems = dropsLostItems;
    this.classes = classes;
  }

  /**
   * Returns the exception of a tree.
   *
   * @throws UnreadableFailure if these classes cannot hold all that the tree has
   */
  static Throwable read(JsonNode tree, ClassFinder classes) {
    ValueReader reader = new ValueReader(classes, false);
    Throwable failure = reader.readTop(tree);
    // A class may build its message from a list, as Jackson's errors do from their path.
    return reader.lost == 0 || reader.hasAllMessages()
        ? failure
        : new ValueReader(classes, true).readTop(tree);
  }

  private boolean hasAllMessages() {
    try {
      for (Object it : objects.values()) {
        if (it instanceof Throwable failure) {
          var _ = failure.getMessage();
        }
      }
      return true;
    } catch (RuntimeException fromLostValue) {
      return false;
    }
  }

  private Throwable readTop(JsonNode tree) {
    index(tree);
    if (read(tree) instanceof Throwable failure) {
      return failure;
    }
    throw new UnreadableFailure("its class cannot do without the values that are not stored");
  }

  private void index(JsonNode node) {
    if (node.has("#")) {
      numbered.put(node.get("#").asInt(), node);
    }
    node.forEach(this::index);
  }

  private Object read(JsonNode node) {
    if (objects.containsKey(node)) {
      return objects.get(node);
    } else if (depth > 2 * ValueWriter.MAX_DEPTH) {
      throw new UnreadableFailure("its values are nested too deep");
    }
    int lostBefore = lost;
    depth++;
    try {
      return node.isNull() ? null : node.isTextual() ? unmapped(node) : valueOf(node);
    } catch (UnreadableFailure e) {
      throw e;
    } catch (IOException | ReflectiveOperationException | RuntimeException | LinkageError e) {
      if (lost > lostBefore) { // such as a sorted set, which takes no null for a lost element
        objects.put(node, null);
        return null;
      }
      Throwable why = e instanceof InvocationTargetException ? e.getCause() : e;
      String what = node.elements().hasNext() ? node.elements().next().asText() : "text";
      throw new UnreadableFailure("a stored %s cannot be created: %s".formatted(what, why), why);
    } finally {
      depth--;
    }
  }

  private Object valueOf(JsonNode node) throws IOException, ReflectiveOperationException {
    String tag = node.fieldNames().next();
    String name = node.get(tag).asText();
    return switch (tag) {
      case "leaf" -> Leaves.named(name).parse().apply(textOf(node));
      case "enum" -> constant(find(name, Class::isEnum, "an enum"), textOf(node));
      case "class" -> find(name, Class::isArray, "an array").getComponentType();
      case "optional" -> Optional.ofNullable(read(node.get(tag)));
      case "same" -> read(numbered.get(node.get(tag).asInt()));
      case "exception" ->
          exception(find(name, Throwable.class::isAssignableFrom, "an exception"), node);
      case "record" -> record(find(name, Class::isRecord, "a record"), node);
      case "array" -> array(find(name, Class::isArray, "an array"), node);
      case "container" -> container(Containers.named(name), node);
      case "lost" -> {
        JsonNode plain =
            node.get(node.has(ClientParts.HTTP) ? ClientParts.HTTP : ClientParts.CLIENT);
        if (plain != null) {
          yield ClientParts.named(name).create(classes.find(name), read(plain));
        }
        lost++;
        yield null;
      }
      default -> throw new UnreadableFailure("this release stores no " + tag);
    };
  }

  private Class<?> find(String name, Predicate<Class<?>> isOfKind, String kind) {
    Class<?> type = classes.find(name);
    if (!isOfKind.test(type)) {
      throw new UnreadableFailure("%s is not %s".formatted(name, kind));
    }
    return type;
  }

  private static String textOf(JsonNode node) throws IOException {
    return node.has("text")
        ? unmapped(node.get("text"))
        : MeshJson.read(node.get("bytes").binaryValue(), String.class);
  }

  private static String unmapped(JsonNode text) {
    return MeshJson.read(JsonValues.write(text.textValue()).toArray(), String.class);
  }

  private static Object constant(Class<?> type, String name) {
    return Stream.of(type.getEnumConstants())
        .filter(it -> ((Enum<?>) it).name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new UnreadableFailure(
                "%s has no constant %s any more".formatted(type.getName(), name)));
  }

  private Throwable exception(Class<?> type, JsonNode node)
      throws IOException, ReflectiveOperationException {
    ExceptionFields fields = ExceptionFields.of(type);
    JsonNode values = node.path("fields");
    checkAllFit(type, values, fields::has);
    Throwable failure =
        BlankException.create(fields, it -> objects.put(node, it), key -> closedField(node, key));
    for (Map.Entry<String, Field> it : fields.open().entrySet()) {
      it.getValue().set(failure, field(type, values, it.getKey(), it.getValue().getType()));
    }
    if (values.valueStream().anyMatch(it -> it.has(ClientParts.HTTP))) {
      ClientParts.addBodyReader(failure);
    }
    return failure;
  }

  private Object closedField(JsonNode exception, String key) {
    JsonNode stored = exception.path("fields").get(key);
    Object value = stored == null ? null : read(stored);
    if (key.equals(STACK_TRACE)) {
      return new StackTraceElement[0];
    } else if (key.equals(CAUSE) && stored == null) {
      return objects.get(exception);
    } else if (key.equals(SUPPRESSED) && (stored == null || !stored.isNull())) {
      return value instanceof List<?> all
          ? all.stream().filter(Objects::nonNull).toList()
          : List.of();
    }
    return value;
  }

  private Object record(Class<?> type, JsonNode node) throws ReflectiveOperationException {
    List<RecordComponent> components = List.of(type.getRecordComponents());
    JsonNode values = node.path("fields");
    checkAllFit(type, values, key -> components.stream().anyMatch(it -> it.getName().equals(key)));
    Object[] parts =
        components.stream().map(it -> field(type, values, it.getName(), it.getType())).toArray();
    Object record = newRecord(type, parts);
    objects.put(node, record);
    return record;
  }

  static Object newRecord(Class<?> type, Object[] parts) throws ReflectiveOperationException {
    Constructor<?> canonical =
        type.getDeclaredConstructor(
            Stream.of(type.getRecordComponents())
                .map(RecordComponent::getType)
                .toArray(Class<?>[]::new));
    canonical.trySetAccessible();
    return canonical.newInstance(parts);
  }

  /** Refuses a class that has no place for a stored value. A field without a value may go. */
  private static void checkAllFit(Class<?> type, JsonNode values, Predicate<String> hasField) {
    for (Map.Entry<String, JsonNode> it : values.properties()) {
      if (!hasField.test(it.getKey()) && !it.getValue().isNull() && !it.getValue().has("lost")) {
        throw UnreadableFailure.missingField(type.getName(), it.getKey());
      }
    }
  }

  /** Returns the value for a field. A new field is null, zero or false. */
  private Object field(Class<?> owner, JsonNode values, String key, Class<?> type) {
    Object value = values.has(key) ? read(values.get(key)) : null;
    if (value == null && !values.path(key).isNull()) {
      return Leaves.unset(type);
    } else if (value == null ? type.isPrimitive() : !Leaves.boxed(type).isInstance(value)) {
      throw new UnreadableFailure(
          "the field '%s' of %s has the type %s, which cannot hold the stored %s"
              .formatted(
                  key,
                  owner.getName(),
                  type.getTypeName(),
                  value == null ? null : value.getClass().getTypeName()));
    }
    return value;
  }

  private Object array(Class<?> type, JsonNode node) {
    List<JsonNode> items = itemsOf(node, 1);
    Object array = Array.newInstance(type.getComponentType(), items.size());
    objects.put(node, array);
    for (int i = 0; i < items.size(); i++) {
      Array.set(array, i, read(items.get(i)));
    }
    return array;
  }

  private Object container(Containers.Kind kind, JsonNode node) {
    Object container =
        kind.create().apply(node.has("argument") ? read(node.get("argument")) : null);
    objects.put(node, node.has("readOnly") ? Containers.readOnly(container) : container);
    List<Object> items = new ArrayList<>();
    itemsOf(node, container instanceof Map ? 2 : 1).forEach(it -> items.add(read(it)));
    Containers.fill(container, items);
    return objects.get(node);
  }

  /** Returns the nodes in a container, which has {@code width} of them for each item. */
  private List<JsonNode> itemsOf(JsonNode container, int width) {
    List<JsonNode> all = container.path("items").valueStream().toList();
    List<JsonNode> kept = new ArrayList<>();
    for (int i = 0; i < all.size(); i += width) {
      List<JsonNode> item = all.subList(i, i + width);
      if (!dropsLostItems || item.stream().noneMatch(it -> it.has("lost"))) {
        kept.addAll(item);
      }
    }
    return kept;
  }
}
