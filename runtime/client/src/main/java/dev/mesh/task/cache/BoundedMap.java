package dev.mesh.task.cache;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** A map whose values have sizes, and whose oldest values give way beyond a bound. Thread-safe. */
final class BoundedMap<K, V> {
  private record Sized<V>(V value, long size) {}

  private final long maxSize;
  private final Map<K, Sized<V>> all = new LinkedHashMap<>();
  private long size;

  BoundedMap(long maxSize) {
    this.maxSize = maxSize;
  }

  /** Adds a value, and returns those that have given way. A value that is too large is one. */
  synchronized List<V> put(K key, V value, long own) {
    take(key);
    if (own > maxSize) {
      return List.of(value);
    }
    all.put(key, new Sized<>(value, own));
    size += own;
    List<V> dropped = new ArrayList<>(0);
    for (Iterator<Sized<V>> oldest = all.values().iterator(); size > maxSize; oldest.remove()) {
      Sized<V> next = oldest.next();
      size -= next.size();
      dropped.add(next.value());
    }
    return dropped;
  }

  synchronized Optional<V> take(K key) {
    Optional<Sized<V>> taken = Optional.ofNullable(all.remove(key));
    size -= taken.map(Sized::size).orElse(0L);
    return taken.map(Sized::value);
  }

  synchronized List<K> keys() {
    return List.copyOf(all.keySet());
  }

  synchronized void removeIf(Predicate<K> isDropped) {
    keys().stream().filter(isDropped).forEach(this::take);
  }
}
