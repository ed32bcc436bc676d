package dev.mesh.json.merge;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.MeshJson;
import dev.mesh.json.modules.HashOrder;
import dev.mesh.json.modules.Members;
import dev.mesh.json.modules.Trees;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * An object or a container inside a value, with the JSON that was written for it. This works with
 * any mapper, and does not change when the value does.
 */
public final class Part {
  /** Null if the JSON has a shape that the fields of its owner do not show. */
  public final Object value;

  public final JsonNode json;

  /** Has only the fields that are objects or containers. */
  public final Map<String, Part> fields = new LinkedHashMap<>();

  /** The keys of a map that are objects, by their names in the JSON. */
  public final Map<String, Part> keys = new LinkedHashMap<>();

  public final List<Part> elements = new ArrayList<>();

  Part(Object value, JsonNode json) {
    this.value = value instanceof Optional<?> it ? it.orElse(null) : value;
    this.json = json;
    if (json.isArray()) {
      List<?> all = elementsInOrder();
      for (int i = 0; i < json.size(); i++) {
        elements.add(new Part(all.size() == json.size() ? all.get(i) : null, json.get(i)));
      }
    } else if (json.valueStream().anyMatch(JsonNode::isContainerNode)) {
      Map<String, Object> named = named();
      json.forEachEntry((name, it) -> {
        if (it.isContainerNode()) {
          fields.put(name, new Part(named.containsKey(name) ? named.get(name) : find(name), it));
        }
      });
    }
    if (this.value instanceof Map<?, ?> map) {
      map.keySet().stream()
          .filter(it -> it != null && !Members.isOfJdk(it.getClass()))
          .forEach(this::addKey);
    }
  }

  private void addKey(Object key) {
    for (String name : namesOf(key)) {
      Trees.readKey(name)
          .filter(any -> json.has(name))
          .ifPresent(it -> keys.put(name, new Part(key, it)));
    }
  }

  /** Returns the JSON with the fields that were added to the parts, also to those that are keys. */
  JsonNode toJson() {
    if (json.isArray()) {
      return Trees.MAPPER.createArrayNode().addAll(elements.stream().map(Part::toJson).toList());
    } else if (fields.isEmpty() && keys.isEmpty()) {
      return json;
    }
    ObjectNode whole = Trees.MAPPER.createObjectNode();
    json.forEachEntry((name, it) ->
        whole.set(
            keys.containsKey(name) ? keys.get(name).toJson().toString() : name,
            fields.containsKey(name) ? fields.get(name).toJson() : it));
    return whole;
  }

  /** Returns the class, which is the same for all maps and for all collections. */
  public Class<?> kind() {
    if (value instanceof Map) {
      return Map.class;
    } else if (value instanceof Collection) {
      return Collection.class;
    }
    return value == null ? Object.class : value.getClass();
  }

  public Stream<Part> withAllInside() {
    return Stream.concat(
        Stream.of(this),
        Stream.of(fields.values(), keys.values(), elements)
            .flatMap(Collection::stream)
            .flatMap(Part::withAllInside));
  }

  private List<?> elementsInOrder() {
    if (value instanceof Set<?> set && json.valueStream().anyMatch(JsonNode::isContainerNode)) {
      // The mapper may have sorted the set.
      Map<JsonNode, Deque<Object>> byJson = new HashMap<>();
      set.forEach(it ->
          byJson
              .computeIfAbsent(treeOf(it), any -> new ArrayDeque<>())
              .add(Optional.ofNullable(it)));
      List<Object> found =
          json.valueStream().map(it -> byJson.getOrDefault(it, new ArrayDeque<>()).poll()).toList();
      return found.contains(null) && !HashOrder.varies(set) ? new ArrayList<>(set) : found;
    } else if (value instanceof Collection<?> all) {
      return new ArrayList<>(all);
    }
    return value instanceof Object[] all ? Arrays.asList(all) : List.of();
  }

  private Map<String, Object> named() {
    Map<String, Object> named = new HashMap<>();
    if (value instanceof Map<?, ?> map) {
      map.forEach((key, it) -> namesOf(key).forEach(name -> named.put(name, it)));
    } else {
      for (Field field : members()) {
        JsonProperty own = field.getAnnotation(JsonProperty.class);
        named.put(
            own == null || own.value().isEmpty() ? field.getName() : own.value(),
            Members.get(field, value));
      }
    }
    return named;
  }

  private static List<String> namesOf(Object key) {
    return key instanceof String it
        ? List.of(it)
        : Trees.fieldsOf(treeOf(Collections.singletonMap(key, 0)));
  }

  /**
   * Finds a field that the mapper has renamed: by another spelling, or as the one with its JSON.
   */
  private Object find(String name) {
    List<Field> found =
        members().stream().filter(it -> lettersOf(it.getName()).equals(lettersOf(name))).toList();
    if (found.isEmpty()) {
      found =
          members().stream()
              .filter(it -> treeOf(Members.get(it, value)).equals(json.get(name)))
              .toList();
    }
    return found.size() == 1 ? Members.get(found.get(0), value) : null;
  }

  private List<Field> members() {
    return value == null || value instanceof JsonNode
        ? List.of()
        : Members.of(value.getClass()).stored();
  }

  private static String lettersOf(String name) {
    return name.replaceAll("[-_.]", "").toLowerCase(Locale.ROOT);
  }

  private static JsonNode treeOf(Object value) {
    try {
      return Trees.read(MeshJson.write(value));
    } catch (IOException | IllegalArgumentException hasNone) {
      return Trees.MAPPER.missingNode();
    }
  }
}
