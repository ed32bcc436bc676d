package dev.mesh.release05;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * An index of JSON objects by their traits. A trait is a plain value with its path, and two objects
 * resemble each other by the number of traits that they share.
 *
 * @param <T> the label that a search returns for an object
 */
final class Lookalikes<T> {
  private record Entry<T>(Set<String> traits, T label) {}

  private final Set<Entry<T>> all = new HashSet<>();
  private final Map<String, List<Entry<T>>> byTrait = new HashMap<>();

  void add(JsonNode object, T label) {
    Entry<T> entry = new Entry<>(traitsOf(object), label);
    if (all.add(entry)) {
      entry
          .traits()
          .forEach(it -> byTrait.computeIfAbsent(it, any -> new ArrayList<>()).add(entry));
    }
  }

  /** Returns the wanted labels of the objects that share at least so many traits with this one. */
  Stream<T> find(JsonNode object, int needed, Predicate<T> isWanted) {
    Set<String> traits = traitsOf(object);
    // A match lacks at most size - needed traits, so it has one of any size - needed + 1.
    Stream<Entry<T>> candidates =
        needed == 0
            ? all.stream()
            : traits.stream()
                .map(it -> byTrait.getOrDefault(it, List.of()))
                .sorted(Comparator.comparingInt(List::size))
                .limit(Math.max(0, traits.size() - needed + 1))
                .flatMap(List::stream);
    return candidates
        .filter(it -> isWanted.test(it.label()) && countShared(traits, it.traits()) >= needed)
        .map(Entry::label);
  }

  static int countShared(JsonNode one, JsonNode other) {
    return countShared(traitsOf(one), traitsOf(other));
  }

  private static int countShared(Set<String> one, Set<String> other) {
    return (int) one.stream().filter(other::contains).count();
  }

  private static Set<String> traitsOf(JsonNode object) {
    Set<String> traits = new HashSet<>();
    addTraits(object, "", traits);
    return traits;
  }

  private static void addTraits(JsonNode node, String path, Set<String> traits) {
    if (node.isObject()) {
      node.forEachEntry((name, it) -> addTraits(it, path + "/" + name, traits));
    } else if (node.isArray()) {
      node.forEach(it -> addTraits(it, path + "[]", traits));
    } else {
      traits.add(path + "=" + node.asText());
    }
  }
}
