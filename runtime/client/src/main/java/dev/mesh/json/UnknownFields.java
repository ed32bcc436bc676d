package dev.mesh.json;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/**
 * Keeps the stored fields that a type does not know, when old code writes the next value over that
 * of newer code. An element of a list keeps such fields only while it is unchanged.
 */
@API(status = API.Status.INTERNAL)
public final class UnknownFields {
  /** An unknown field, and the object of the next value that it belongs to. */
  private record Field(ObjectNode owner, String name, JsonNode value, String path) {}

  private final List<Field> fields = new ArrayList<>();

  /** The path of a list in which a changed element loses its unknown fields. */
  private Optional<String> changedElement = Optional.empty();

  private byte[] merged;

  private UnknownFields(byte[] stored, Type readAs, Object next, Type type, byte[] plain) {
    merged = plain;
    try {
      Object old = MeshJson.read(stored, readAs);
      Optional<Views> views = Views.of(stored, old, readAs);
      if (views.isPresent() && !(readAs.equals(type) && isOtherSubtype(old, next))) {
        JsonNode tree = Trees.MAPPER.readTree(plain);
        find(views.get(), tree, "");
        merge(tree, plain, type);
      }
    } catch (IOException | IllegalArgumentException isOtherType) {
      fields.clear();
    }
  }

  /** Returns whether a value is what a field gets that the JSON does not have. */
  public static boolean isUnset(JsonNode value) {
    return value.isNull()
        || (value.isBoolean() && !value.booleanValue())
        || (value.isNumber() && value.decimalValue().signum() == 0)
        || (value.isContainerNode() && value.isEmpty());
  }

  /** Refuses an object that has nothing in common with the type that it was read as. */
  static void checkSomeAreKnown(byte[] json, Object value, Type type) {
    boolean isChecked =
        json.length > 0
            && json[0] == '{'
            && value != null
            && !(value instanceof Map)
            && !value.getClass().isAnnotationPresent(JsonIgnoreProperties.class);
    Views views = isChecked ? Views.of(json, value, type).orElse(null) : null;
    if (views != null
        && !views.stored().isEmpty()
        && !views.seen().isEmpty()
        && views.missing().size() == views.seen().size()) {
      throw new IllegalArgumentException(
          "it has the fields %s, and none of %s; read it as the type that was sent"
              .formatted(views.unknown(), views.missing()));
    }
  }

  /** Writes the next value of an entry of the shared memory. */
  public static <T> byte[] writeOver(byte[] stored, Class<T> type, T next) {
    return new UnknownFields(stored, type, next, type, MeshJson.write(next)).merged;
  }

  /**
   * Writes the next state of a key.
   *
   * @param readAs the type as which the handler has read the stored state, if it has
   * @param declared the type of the next state, if that is known
   * @param mayKeep false if the mesh's level allows no additions, so that the fields are a loss
   */
  public static WrittenValue writeOver(
      byte[] stored, Optional<Type> readAs, Object next, Optional<Type> declared, boolean mayKeep) {
    WrittenValue plain = WrittenValue.of(next, declared, mayKeep);
    if (stored.length == 0) {
      return plain;
    }
    Type type = declared.or(() -> InferredTypes.of(next, true)).orElse(next.getClass());
    byte[] json = plain.bytes().toArray();
    UnknownFields unknown = new UnknownFields(stored, readAs.orElse(type), next, type, json);
    Optional<Loss> loss =
        plain
            .loss()
            .filter(it -> it.weight() != Loss.Weight.ORDER)
            .or(() -> unknown.loss(mayKeep))
            .or(plain::loss);
    return new WrittenValue(
        mayKeep && !unknown.fields.isEmpty()
            ? Bytes.wrap(unknown.withTrailer(stored, json, type))
            : plain.bytes(),
        loss);
  }

  private Optional<Loss> loss(boolean mayKeep) {
    return fields.stream()
        .filter(it -> !mayKeep && !isUnset(it.value()))
        .map(it -> lossAt(it.path(), "the field", "upgrade all peers to 0.5"))
        .findFirst()
        .or(() -> changedElement.map(it -> lossAt(it, "a field of an element", "use a map")));
  }

  private static Loss lossAt(String path, String what, String remedy) {
    return new Loss(
        path,
        "%s would be erased, because this code does not know it; deploy the newer code, or %s"
            .formatted(what, remedy),
        Loss.Weight.CHANGE);
  }

  /** Names the kept fields. They also keep their classes, unless that changes a known field. */
  private byte[] withTrailer(byte[] stored, byte[] plain, Type type) {
    Set<String> names = fields.stream().map(Field::name).collect(Collectors.toSet());
    Map<String, String> own = Trailer.after(plain).classes();
    Map<String, String> all = new HashMap<>(Trailer.after(stored).classes());
    all.putAll(own);
    byte[] whole = new Trailer(all, names).appendTo(merged);
    return all.equals(own) || ReadValue.isSame(whole, plain, type)
        ? whole
        : new Trailer(own, names).appendTo(merged);
  }

  private static boolean isOtherSubtype(Object old, Object next) {
    return old != null
        && next != null
        && old.getClass() != next.getClass()
        && !(next instanceof Collection || next instanceof Map);
  }

  private void find(Views old, JsonNode next, String path) {
    if (next instanceof ObjectNode object && old.seen().isObject()) {
      Trees.fieldsOf(object).forEach(it -> find(old.at(it), object.get(it), Loss.entry(path, it)));
      old.unknown().stream()
          .filter(it -> !object.has(it))
          .forEach(
              it -> fields.add(new Field(object, it, old.stored().get(it), Loss.entry(path, it))));
    } else if (next instanceof ArrayNode array && old.stored().size() == old.seen().size()) {
      findInElements(old, array, path + "[]");
    }
  }

  private void findInElements(Views old, ArrayNode next, String path) {
    Map<JsonNode, Deque<Views>> elements = new HashMap<>();
    for (Views element : Elements.of(old)) {
      elements.computeIfAbsent(element.seen(), any -> new ArrayDeque<>()).add(element);
    }
    boolean hasNewElement = false;
    for (JsonNode element : next) {
      Deque<Views> same = elements.get(element);
      if (same == null || same.isEmpty()) {
        hasNewElement = true;
      } else {
        find(same.remove(), element, path);
      }
    }
    if (hasNewElement && elements.values().stream().flatMap(Deque::stream).anyMatch(this::loses)) {
      changedElement = Optional.of(path);
    }
  }

  private boolean loses(Views views) {
    return !views.lost().isEmpty() || views.parts().anyMatch(this::loses);
  }

  /** Adds the fields. One that only seems unknown is an alias, whose old value must not return. */
  private void merge(JsonNode tree, byte[] plain, Type type) throws IOException {
    if (fields.isEmpty()) {
      return;
    }
    byte[] without = Trees.MAPPER.writeValueAsBytes(tree);
    fields.forEach(it -> it.owner().set(it.name(), it.value()));
    if (!readsAs(tree, without, type)) {
      fields.forEach(it -> it.owner().remove(it.name()));
      for (String name : fields.stream().map(Field::name).distinct().toList()) {
        List<Field> named = fields.stream().filter(it -> it.name().equals(name)).toList();
        named.forEach(it -> it.owner().set(name, it.value()));
        if (!readsAs(tree, without, type)) {
          named.forEach(it -> it.owner().remove(name));
          fields.removeIf(it -> it.name().equals(name));
        }
      }
    }
    merged = fields.isEmpty() ? plain : Trees.MAPPER.writeValueAsBytes(tree);
  }

  private static boolean readsAs(JsonNode tree, byte[] json, Type type) throws IOException {
    return ReadValue.isSame(Trees.MAPPER.writeValueAsBytes(tree), json, type);
  }
}
