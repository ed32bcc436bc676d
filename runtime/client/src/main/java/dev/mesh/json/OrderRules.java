package dev.mesh.json;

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

  /** Returns the name of a rule that a container has not kept on its way. */
  static Optional<String> findLost(Object sent, Object arrived) {
    Comparator<?> one = comparatorOf(sent);
    Comparator<?> other = comparatorOf(arrived);
    // A class may make its comparator again, and few comparators have an equals of their own.
    if (one.getClass() != other.getClass()) {
      return Optional.of("comparator");
    }
    return isInAccessOrder(sent) && !isInAccessOrder(arrived)
        ? Optional.of("access order")
        : Optional.empty();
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
