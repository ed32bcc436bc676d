package dev.mesh.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds the stored element behind each seen one of an array. A set has them in another order. */
final class Elements {
  private static final int MAX_SEARCHED = 200;

  private Elements() {}

  /** Pairs equal elements first, and then the others by their plain fields or in turn. */
  static List<Views> of(Views array) {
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
    Arrays.setAll(
        partners, i -> partners[i] == null ? take(free, stored, seen.get(i)) : partners[i]);
    List<Views> pairs = new ArrayList<>();
    for (int i = 0; i < partners.length; i++) {
      pairs.add(new Views(partners[i], seen.get(i)));
    }
    return pairs;
  }

  private static JsonNode take(Set<Integer> free, JsonNode stored, JsonNode seen) {
    if (free.isEmpty()) {
      return MissingNode.getInstance();
    }
    Integer index =
        free.stream()
            .limit(MAX_SEARCHED)
            .filter(it -> agrees(stored.get(it), seen))
            .findFirst()
            .orElse(free.iterator().next());
    free.remove(index);
    return stored.get(index);
  }

  private static boolean agrees(JsonNode stored, JsonNode seen) {
    return seen.propertyStream()
        .filter(it -> it.getValue().isValueNode() && stored.has(it.getKey()))
        .allMatch(it -> hashOf(it.getValue()) == hashOf(stored.get(it.getKey())));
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
