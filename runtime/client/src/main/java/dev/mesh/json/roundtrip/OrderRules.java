package dev.mesh.json.roundtrip;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.PriorityBlockingQueue;

/** Finds the rules by which a container orders itself, which its JSON does not have. */
final class OrderRules {
  private OrderRules() {}

  /** Describes a rule that a container has not kept on its way, and the remedy. */
  static Optional<String> findLost(Object sent, Object arrived) {
    String rebuild = "would be lost; store a list or a plain map, and build this one from it";
    // A class may make its comparator again, and few comparators have an equals of their own.
    if (comparatorOf(sent).getClass() != comparatorOf(arrived).getClass()) {
      return Optional.of("its comparator " + rebuild);
    } else if (sorts(sent) && !sorts(arrived)) {
      return Optional.of(
          "it would stop sorting; declare a SortedMap, a SortedSet or a PriorityQueue, or store a plain copy");
    }
    return isInAccessOrder(sent) && !isInAccessOrder(arrived)
        ? Optional.of("its access order " + rebuild)
        : Optional.empty();
  }

  /** Returns whether a container sorts what is added to it, and needs no comparator for that. */
  static boolean sortsNaturally(Object container) {
    return sorts(container) && comparatorOf(container).equals(Comparator.<String>naturalOrder());
  }

  private static boolean sorts(Object container) {
    return container instanceof SortedMap
        || container instanceof SortedSet
        || container instanceof PriorityQueue
        || container instanceof PriorityBlockingQueue;
  }

  private static Comparator<?> comparatorOf(Object container) {
    Comparator<?> own = null;
    if (container instanceof SortedMap<?, ?> it) {
      own = it.comparator();
    } else if (container instanceof SortedSet<?> it) {
      own = it.comparator();
    } else if (container instanceof PriorityQueue<?> it) {
      own = it.comparator();
    } else if (container instanceof PriorityBlockingQueue<?> it) {
      own = it.comparator();
    }
    return own == null ? Comparator.<String>naturalOrder() : own;
  }

  /** Tries a clone, because the map does not tell its mode. */
  @SuppressWarnings("unchecked")
  private static boolean isInAccessOrder(Object container) {
    if (!(container instanceof LinkedHashMap<?, ?> map)) {
      return false;
    }
    try {
      Map<Object, Object> probe = (Map<Object, Object>) map.clone();
      for (int i = 0; i < 2 && probe.size() < 2; i++) {
        probe.put(new Object(), null);
      }
      Object first = probe.keySet().iterator().next();
      probe.replace(first, probe.get(first));
      return !Objects.equals(first, probe.keySet().iterator().next());
    } catch (RuntimeException subclassRefusesProbe) {
      return false;
    }
  }
}
