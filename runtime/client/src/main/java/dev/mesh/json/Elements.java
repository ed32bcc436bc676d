package dev.mesh.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.mesh.json.modules.Trees;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/** Finds the stored element behind each seen one of an array. A set has them in another order. */
@API(status = API.Status.INTERNAL)
public final class Elements {
  private static final int MAX_SEARCHED = 200;

  private static final int MAX_SHAPES = 16;

  private final JsonNode stored;

  /** The indexes of the stored elements without a partner. */
  private final Set<Integer> free;

  /**
   * Has the free indexes by the names of some plain fields, and then by the hash of their values.
   */
  private final Map<List<String>, Map<Long, Deque<Integer>>> byShape = new HashMap<>();

  private Elements(JsonNode stored, Set<Integer> free) {
    this.stored = stored;
    this.free = free;
  }

  /** Pairs equal elements first, and then the others by the fields that both have, or in turn. */
  public static List<Views> of(Views array) {
    JsonNode stored = array.stored();
    JsonNode seen = array.seen();
    JsonNode[] partners = new JsonNode[seen.size()];
    long[] hashes = seen.valueStream().mapToLong(Elements::hashOf).toArray();
    Set<Integer> free = new LinkedHashSet<>();
    Map<Long, Deque<Integer>> byHash = new HashMap<>();
    for (int i = 0; stored.isArray() && i < stored.size(); i++) {
      long hash = hashOf(stored.get(i));
      if (i < hashes.length && hashes[i] == hash) {
        partners[i] = stored.get(i);
      } else {
        free.add(i);
        byHash.computeIfAbsent(hash, any -> new ArrayDeque<>()).add(i);
      }
    }
    for (int i = 0; i < partners.length; i++) {
      Deque<Integer> equal = byHash.get(hashes[i]);
      if (partners[i] == null && equal != null && !equal.isEmpty()) {
        free.remove(equal.peek());
        partners[i] = stored.get(equal.remove());
      }
    }
    Elements rest = new Elements(stored, free);
    Arrays.setAll(partners, i -> partners[i] == null ? rest.take(seen.get(i)) : partners[i]);
    List<Views> pairs = new ArrayList<>();
    for (int i = 0; i < partners.length; i++) {
      pairs.add(new Views(partners[i], seen.get(i)));
    }
    return pairs;
  }

  private JsonNode take(JsonNode seen) {
    if (free.isEmpty()) {
      return MissingNode.getInstance();
    }
    Integer index =
        Stream.concat(withPlainFieldsOf(seen).stream().filter(free::contains), free.stream())
            .limit(MAX_SEARCHED)
            .filter(it -> agrees(stored.get(it), seen))
            .findFirst()
            .orElse(free.iterator().next());
    free.remove(index);
    return stored.get(index);
  }

  private Deque<Integer> withPlainFieldsOf(JsonNode seen) {
    List<String> shape =
        Trees.fieldsOf(seen).stream().filter(it -> seen.get(it).isValueNode()).toList();
    if (!byShape.containsKey(shape) && byShape.size() < MAX_SHAPES) {
      Map<Long, Deque<Integer>> byHash = new HashMap<>();
      free.forEach(it ->
          byHash.computeIfAbsent(hashOf(stored.get(it), shape), any -> new ArrayDeque<>()).add(it));
      byShape.put(shape, byHash);
    }
    Deque<Integer> found =
        byShape.getOrDefault(shape, Map.of()).getOrDefault(hashOf(seen, shape), new ArrayDeque<>());
    while (!found.isEmpty() && !free.contains(found.peek())) {
      found.remove();
    }
    return found;
  }

  /** Compares the fields that both objects have, also in the objects inside them. */
  private static boolean agrees(JsonNode stored, JsonNode seen) {
    return seen.propertyStream()
        .filter(it -> !it.getValue().isArray() && stored.has(it.getKey()))
        .allMatch(it ->
            it.getValue().isObject()
                ? agrees(stored.get(it.getKey()), it.getValue())
                : hashOf(it.getValue()) == hashOf(stored.get(it.getKey())));
  }

  private static long hashOf(JsonNode node, List<String> fields) {
    return fields.stream()
        .mapToLong(it -> hashOf(node.path(it)))
        .reduce(0, (all, it) -> mix(all) + it);
  }

  /** Returns a hash that depends neither on any order, nor on the spelling of a number. */
  private static long hashOf(JsonNode node) {
    if (node.isObject()) {
      return node.propertyStream()
          .mapToLong(it -> mix(mix(it.getKey().hashCode()) + hashOf(it.getValue())))
          .sum();
    } else if (node.isArray()) {
      return node.valueStream().mapToLong(it -> mix(hashOf(it) + 1)).sum();
    }
    return mix(node.isNumber() ? Double.doubleToLongBits(node.doubleValue()) : node.hashCode());
  }

  private static long mix(long value) {
    long product = (value ^ (value >>> 31)) * 0x9E3779B97F4A7C15L;
    return product ^ (product >>> 29);
  }
}
