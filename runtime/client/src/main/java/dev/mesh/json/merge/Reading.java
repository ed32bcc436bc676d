package dev.mesh.json.merge;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.Elements;
import dev.mesh.json.Views;
import dev.mesh.json.modules.Trees;
import dev.mesh.json.roundtrip.Loss;
import dev.mesh.json.roundtrip.ReadValue;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The objects of a stored value as they were read, each with the fields that it does not know. */
public final class Reading {
  private record Name(Class<?> owner, String field) {}

  public final Part top;

  /** Keeps the order of the JSON. */
  private final Map<Part, Views> views = new LinkedHashMap<>();

  /** The paths of the sets and maps in which the type takes different elements or keys for one. */
  final List<String> collapsed = new ArrayList<>();

  private Reading(Object value, Views whole) {
    top = new Part(value, whole.seen());
    add(top, whole, "");
  }

  /** Returns the reading; empty if the type knows all fields. */
  static Optional<Reading> of(byte[] stored, Object value, Type type) {
    return Views.of(stored, value, type)
        .filter(Reading::hasUnknown)
        .map(it -> new Reading(value, it).withoutConsumed(type));
  }

  private static boolean hasUnknown(Views views) {
    return !views.unknown().isEmpty()
        || views.stored().size() > views.seen().size()
        || views.parts().anyMatch(Reading::hasUnknown);
  }

  private void add(Part part, Views own, String path) {
    views.put(part, own);
    if (!part.keys.isEmpty() && own.stored() instanceof ObjectNode stored) {
      addKeys(part, stored, path);
    }
    part.fields.forEach((name, it) -> add(it, own.at(name), Loss.entry(path, name)));
    List<Views> elements = part.elements.isEmpty() ? List.of() : Elements.of(own);
    for (int i = 0; i < elements.size(); i++) {
      add(part.elements.get(i), elements.get(i), path + "[]");
    }
    if (part.value instanceof Set) {
      noteCollapse(own, path);
    }
  }

  /**
   * Pairs the keys like the elements of a set, and gives the stored map the names that are seen.
   */
  private void addKeys(Part map, ObjectNode stored, String path) {
    ArrayNode storedKeys = stored.arrayNode();
    IdentityHashMap<JsonNode, JsonNode> values = new IdentityHashMap<>();
    for (String name : Trees.fieldsOf(stored)) {
      Trees.readKey(name)
          .ifPresent(it -> {
            storedKeys.add(it);
            values.put(it, stored.remove(name));
          });
    }
    List<String> names = Trees.fieldsOf(map.json).stream().filter(map.keys::containsKey).toList();
    Views keys =
        new Views(
            storedKeys,
            stored.arrayNode().addAll(names.stream().map(it -> map.keys.get(it).json).toList()));
    List<Views> pairs = Elements.of(keys);
    for (int i = 0; i < names.size(); i++) {
      add(map.keys.get(names.get(i)), pairs.get(i), Loss.key(path));
      if (values.containsKey(pairs.get(i).stored())) {
        stored.set(names.get(i), values.get(pairs.get(i).stored()));
      }
    }
    noteCollapse(keys, path);
  }

  private void noteCollapse(Views set, String path) {
    if (set.stored().valueStream().filter(JsonNode::isContainerNode).distinct().count()
        > set.seen().size()) {
      collapsed.add(path);
    }
  }

  public Views viewsOf(Part part) {
    return views.get(part);
  }

  /** Forgets each field without which the type reads another value, such as an alias. */
  private Reading withoutConsumed(Type type) {
    Map<Name, List<ObjectNode>> owners = new LinkedHashMap<>();
    views.forEach((part, own) -> {
      for (String field : own.seen().isObject() ? own.unknown() : List.<String>of()) {
        owners
            .computeIfAbsent(new Name(part.kind(), field), any -> new ArrayList<>())
            .add((ObjectNode) own.stored());
      }
    });
    byte[] whole = storedJson();
    // A type that generates defaults never reads the same value twice.
    if (ReadValue.isSame(whole, whole, type)) {
      owners
          .entrySet()
          .removeIf(it -> !isConsumed(it.getKey().field(), it.getValue(), whole, type));
      owners.forEach((name, all) -> all.forEach(it -> it.remove(name.field())));
    }
    return this;
  }

  private boolean isConsumed(String field, List<ObjectNode> owners, byte[] whole, Type type) {
    List<ObjectNode> copies =
        owners.stream().map(it -> it.objectNode().<ObjectNode>setAll(it)).toList();
    owners.forEach(it -> it.remove(field));
    byte[] without = storedJson();
    for (int i = 0; i < owners.size(); i++) {
      owners.get(i).removeAll().setAll(copies.get(i));
    }
    return !ReadValue.isSame(whole, without, type);
  }

  private byte[] storedJson() {
    JsonNode tree = viewsOf(top).stored();
    try {
      return Trees.MAPPER.writeValueAsBytes(tree);
    } catch (IOException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
