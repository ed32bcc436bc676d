package dev.mesh.task.failure;

import static dev.mesh.task.failure.ExceptionFields.CAUSE;
import static dev.mesh.task.failure.ExceptionFields.MESSAGE;
import static dev.mesh.task.failure.ExceptionFields.STACK_TRACE;
import static dev.mesh.task.failure.ExceptionFields.SUPPRESSED;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.JsonValues;
import dev.mesh.json.MeshJson;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.failure.Containers.Kind;
import dev.mesh.task.failure.Leaves.Leaf;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Writes one exception as a tree, and notes what the tree lacks. The first field of a node says
 * what the node is:
 *
 * <table>
 *   <caption>The nodes</caption>
 *   <tr><td>exception, record</td><td>a class, with {@code fields}</td></tr>
 *   <tr><td>leaf</td><td>one of {@link Leaves}, with the mapper's {@code text} or {@code bytes};
 *       the text alone is a {@code String}</td></tr>
 *   <tr><td>enum</td><td>a class, with the constant's name as for a leaf</td></tr>
 *   <tr><td>container</td><td>one of {@link Containers}, with {@code items}, and perhaps {@code
 *       argument} and {@code readOnly}</td></tr>
 *   <tr><td>array</td><td>a class, with {@code items}</td></tr>
 *   <tr><td>optional, class</td><td>a node; the name of the class of its arrays</td></tr>
 *   <tr><td>same</td><td>the {@code #} of another node</td></tr>
 *   <tr><td>lost</td><td>the class of a value that is not stored, and is read as null. With {@code http} or {@code client}, {@link ClientParts} creates that value again</td></tr>
 * </table>
 */
final class ValueWriter {
  static final int MAX_DEPTH = 100;

  /** No item of a list and no field takes fewer bytes. */
  private static final int MIN_NODE_BYTES = 3;

  private static final int MIN_MESSAGE = 200;
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  /** Ends the writing of a field that is larger than {@link #maxFieldBytes}. */
  private static final class TooLarge extends RuntimeException {
    private static final long serialVersionUID = 1L;

    TooLarge() {
      super(null, null, false, false);
    }
  }

  private final int maxFieldBytes;
  private final List<ClientParts> parts;
  private final List<String> lacks = new ArrayList<>();
  private final Map<String, Class<?>> classes = new HashMap<>();

  /** The objects in the tree with their nodes, and the same objects in the order of writing. */
  private final IdentityHashMap<Object, ObjectNode> nodes = new IdentityHashMap<>();

  private final List<Object> written = new ArrayList<>();
  private final Set<Object> openRecords = Collections.newSetFromMap(new IdentityHashMap<>());
  private int ids;
  private int depth;

  /** A lower bound of the tree's size, and the size at which the current field is too large. */
  private long bytes;

  private long maxBytes = Long.MAX_VALUE;

  /** Creates a writer that leaves out each field with more bytes, and cuts longer messages. */
  ValueWriter(int maxFieldBytes, List<ClientParts> parts) {
    this.parts = parts;
    this.maxFieldBytes = maxFieldBytes;
  }

  JsonNode write(Throwable failure) {
    return write(failure, Throwable.class, "");
  }

  /** Returns the places and reasons of all that the tree lacks. */
  List<String> lacks() {
    return lacks;
  }

  /** Returns the classes that the tree names. */
  ClassFinder classes() {
    return classes::get;
  }

  /** Writes a value for a place of the type {@code slot}. */
  private JsonNode write(Object value, Class<?> slot, String path) {
    count(MIN_NODE_BYTES);
    if (value == null) {
      return JSON.nullNode();
    } else if (depth == MAX_DEPTH) {
      return lost(value, path, "is nested more than %d deep".formatted(MAX_DEPTH));
    }
    int writtenBefore = written.size();
    depth++;
    try {
      return nodeOf(value, slot, path);
    } catch (TooLarge e) {
      throw e;
    } catch (IOException | ReflectiveOperationException | RuntimeException | LinkageError e) {
      forgetFrom(writtenBefore);
      return lost(value, path, "cannot be written: " + e);
    } finally {
      depth--;
    }
  }

  private JsonNode nodeOf(Object value, Class<?> slot, String path)
      throws IOException, ReflectiveOperationException {
    Optional<Leaf> leaf = Leaves.of(value);
    if (leaf.isPresent()) {
      return leaf(leaf.get(), value);
    } else if (value instanceof Enum<?> it) {
      return withText(node("enum", it.getDeclaringClass()), it.name());
    } else if (value instanceof Class<?> it) {
      return node("class", it.arrayType()); // a loader finds no primitive class, but its array
    } else if (value instanceof Optional<?> it) {
      return JSON.objectNode().set("optional", write(it.orElse(null), Object.class, path));
    } else if (partOf(value).isPresent()) {
      return clientPart(partOf(value).get(), value, path);
    } else if (openRecords.contains(value)) {
      return lost(value, path, "contains itself");
    } else if (value instanceof Throwable it) {
      return nodes.containsKey(it) ? same(it) : exception(it, path);
    } else if (value instanceof Record it) {
      return nodes.containsKey(it) ? same(it) : record(it, path);
    } else if (value instanceof Object[] it) {
      return nodes.containsKey(it) ? same(it) : array(it, path);
    } else if (value instanceof Collection || value instanceof Map) {
      return container(value, slot, path);
    }
    return lost(value, path, "is no plain value");
  }

  private Optional<ClientParts> partOf(Object value) {
    return parts.stream().filter(it -> it.isSupertypeOf(value.getClass())).findFirst();
  }

  /** Writes a part as a lost value with an addition, so that a parent at 0.5 can read the rest. */
  private JsonNode clientPart(ClientParts part, Object value, String path)
      throws IOException, ReflectiveOperationException {
    Class<?> type = Class.forName(part.className, false, value.getClass().getClassLoader());
    return node("lost", type)
        .set(part.field(), write(part.plainFormOf(value, type), Object.class, path));
  }

  private JsonNode leaf(Leaf leaf, Object value) {
    String text = leaf.print().apply(value);
    ObjectNode node = withText(JSON.objectNode().put("leaf", leaf.name()), text);
    return value instanceof String && node.has("text") ? node.get("text") : node;
  }

  /** Adds a text as the application's mapper writes it, which may encrypt it. */
  private ObjectNode withText(ObjectNode node, String text) {
    count(text.length());
    byte[] mapped = MeshJson.write(text);
    if (!text.equals(MeshJson.read(mapped, String.class))) {
      throw new IllegalArgumentException("the mapper reads another text than it has written");
    }
    return JsonValues.write(text).equals(Bytes.wrap(mapped))
        ? node.put("text", text)
        : node.put("bytes", mapped);
  }

  @SuppressWarnings("ReferenceEquality") // an exception may override equals
  private JsonNode exception(Throwable failure, String path)
      throws IOException, IllegalAccessException {
    ExceptionFields fields = ExceptionFields.of(failure.getClass());
    Map<String, Object> closed = ClosedFields.of(failure, fields);
    closed.remove(STACK_TRACE);
    closed.remove(SUPPRESSED, List.of());
    if (closed.get(CAUSE) == failure) { // the JDK's mark for a cause that can still be set
      closed.remove(CAUSE);
    }
    if (failure.getClass() == NullPointerException.class) {
      closed.put(MESSAGE, failure.getMessage()); // the JVM derives it from the stack trace
    }
    if (closed.get(MESSAGE) instanceof String message) {
      closed.put(MESSAGE, cut(message, path));
    }
    ObjectNode node = remember(failure, node("exception", failure.getClass()));
    ObjectNode values = node.putObject("fields");
    for (ExceptionFields.Level level : fields.closed()) {
      level.fields().entrySet().stream()
          .filter(it -> closed.containsKey(it.getKey()))
          .forEach(it ->
              field(values, it.getKey(), closed.get(it.getKey()), it.getValue().getType(), path));
    }
    for (Map.Entry<String, Field> it : fields.open().entrySet()) {
      Field field = it.getValue();
      Object value = field.get(failure);
      if (ExceptionFields.isStored(field)) {
        field(values, it.getKey(), value, field.getType(), path);
      } else if (!Objects.equals(Leaves.unset(field.getType()), value)) {
        lacks.add("'%s' is transient".formatted(join(path, it.getKey())));
      }
    }
    return node;
  }

  private String cut(String message, String path) {
    int max = Math.max(maxFieldBytes, MIN_MESSAGE);
    if (message.length() <= max) {
      return message;
    }
    lacks.add("'%s' is cut after %d characters".formatted(join(path, MESSAGE), max));
    return message.substring(0, Character.isHighSurrogate(message.charAt(max - 1)) ? max - 1 : max);
  }

  /** Writes a field of an exception, or leaves it out as a whole if it is too large. */
  private void field(ObjectNode values, String key, Object value, Class<?> slot, String owner) {
    long bytesBefore = bytes;
    long outerMax = maxBytes;
    int writtenBefore = written.size();
    int lacksBefore = lacks.size();
    boolean isKept = key.equals(CAUSE) || key.equals(MESSAGE) || slot.isPrimitive();
    maxBytes = isKept || value == null ? Long.MAX_VALUE : bytes + maxFieldBytes;
    try {
      values.set(key, write(value, slot, join(owner, key)));
    } catch (TooLarge e) {
      bytes = bytesBefore;
      forgetFrom(writtenBefore);
      lacks.subList(lacksBefore, lacks.size()).clear();
      values.set(key, lost(value, join(owner, key), "is too large"));
    } finally {
      maxBytes = outerMax;
    }
    count(key.length());
  }

  private JsonNode record(Record value, String path) throws ReflectiveOperationException {
    ObjectNode node = remember(value, node("record", value.getClass()));
    ObjectNode values = node.putObject("fields");
    openRecords.add(value);
    try {
      for (RecordComponent it : value.getClass().getRecordComponents()) {
        Field field = value.getClass().getDeclaredField(it.getName());
        Object part = field.trySetAccessible() ? field.get(value) : it.getAccessor().invoke(value);
        values.set(it.getName(), write(part, it.getType(), join(path, it.getName())));
      }
    } finally {
      openRecords.remove(value);
    }
    return node;
  }

  private JsonNode array(Object[] value, String path) {
    ObjectNode node = remember(value, node("array", value.getClass()));
    ArrayNode items = node.putArray("items");
    for (Object item : value) {
      items.add(write(item, value.getClass().getComponentType(), path + "[]"));
    }
    return node;
  }

  private JsonNode container(Object value, Class<?> slot, String path) throws IOException {
    Object argument = Containers.argumentOf(value);
    boolean canSort = !(argument instanceof Comparator) || isPlainComparator(argument);
    Optional<Kind> own = Containers.of(value).filter(any -> canSort);
    Kind kind = own.orElseGet(() -> Containers.substituteFor(value, canSort));
    if (!slot.isAssignableFrom(kind.type())) {
      return lost(value, path, canSort ? "is no plain value" : "has a comparator of its own");
    } else if (nodes.containsKey(value)) {
      return same(value);
    }
    Class<?> type = value.getClass();
    boolean isNameable = Modifier.isPublic(type.getModifiers()) || !ExceptionFields.isOfJdk(type);
    if (!canSort || (own.isEmpty() && isNameable)) {
      lacks.add("'%s' (%s) becomes a %s".formatted(path, type.getName(), kind.type().getName()));
    }
    ObjectNode node = JSON.objectNode().put("container", kind.type().getSimpleName());
    remember(value, node);
    if (argument != null && canSort) {
      node.set("argument", write(argument, Object.class, path));
    }
    if (Containers.isReadOnly(value)) {
      node.put("readOnly", true);
    }
    writeItems(value, node.putArray("items"), path + "[]");
    return node;
  }

  private static boolean isPlainComparator(Object order) {
    return order instanceof Enum || order instanceof Record || Leaves.of(order).isPresent();
  }

  private void writeItems(Object container, ArrayNode items, String path) {
    if (container instanceof Map<?, ?> map) {
      for (Map.Entry<?, ?> it : map.entrySet()) {
        items.add(write(it.getKey(), Object.class, path));
        items.add(write(it.getValue(), Object.class, path));
      }
    } else {
      for (Object it : (Collection<?>) container) {
        items.add(write(it, Object.class, path));
      }
    }
  }

  private ObjectNode node(String tag, Class<?> type) {
    String name = StoredNames.of(type);
    count(name.length());
    classes.put(name, type);
    return JSON.objectNode().put(tag, name);
  }

  private ObjectNode remember(Object value, ObjectNode node) {
    nodes.put(value, node);
    written.add(value);
    return node;
  }

  private void forgetFrom(int size) {
    while (written.size() > size) {
      nodes.remove(written.remove(written.size() - 1));
    }
  }

  private JsonNode same(Object value) {
    ObjectNode first = nodes.get(value);
    if (!first.has("#")) {
      first.put("#", ++ids);
    }
    return JSON.objectNode().set("same", first.get("#"));
  }

  private JsonNode lost(Object value, String path, String why) {
    String type = value.getClass().getName();
    if (!path.contains("this$")) { // the compiler's link to an outer object, which no handler reads
      lacks.add("%s (%s) %s".formatted(path.isEmpty() ? "it" : "'" + path + "'", type, why));
    }
    return JSON.objectNode().put("lost", type);
  }

  private void count(int more) {
    bytes += more;
    if (bytes > maxBytes) {
      throw new TooLarge();
    }
  }

  private static String join(String path, String field) {
    return path.isEmpty() ? field : path + "." + field;
  }
}
