package dev.mesh.json.modules;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Spliterator;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Says which sets and maps have another order in each process. Those of {@code Set.of} and {@code
 * Map.of} always have. A hash table has if the hash code of a key is that of an identity, as for an
 * enum, or for a record with an enum.
 */
public final class HashOrder {
  private static final int MAX_DEPTH = 16;

  private HashOrder() {}

  /** Returns the elements of a collection, or the keys of a map. */
  public static Collection<?> keysOf(Object container) {
    return container instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) container;
  }

  /** Returns whether the order of a container means something, as in a linked or sorted one. */
  public static boolean hasOwnOrder(Object container) {
    return container instanceof EnumSet
        || container instanceof EnumMap
        || keysOf(container).spliterator().hasCharacteristics(Spliterator.ORDERED);
  }

  /** Returns whether an equal set or map may have another order in another process. */
  public static boolean varies(Object container) {
    Class<?> type = container.getClass();
    boolean isOfJdk = type.getPackageName().equals("java.util") || type == ConcurrentHashMap.class;
    return isOfJdk
        && keysOf(container).size() > 1
        && !hasOwnOrder(container)
        && (type.getName().startsWith("java.util.ImmutableCollections$")
            || anyHashVaries(keysOf(container), false, 0));
  }

  /**
   * Returns whether a hash table of these keys has another order in each process.
   *
   * @param keys were read just now, so that no other thread sees them
   */
  static boolean wouldVary(Collection<?> keys) {
    return anyHashVaries(keys, true, 0);
  }

  private static boolean anyHashVaries(Collection<?> values, boolean mayProbe, int depth) {
    return values.stream().anyMatch(it -> hashVaries(it, mayProbe, depth + 1));
  }

  private static boolean hashVaries(Object value, boolean mayProbe, int depth) {
    if (value == null || value instanceof String || depth > MAX_DEPTH) {
      return false;
    } else if (value instanceof Optional<?> it) {
      return hashVaries(it.orElse(null), mayProbe, depth + 1);
    } else if (value instanceof Collection<?> it) {
      return anyHashVaries(it, mayProbe, depth);
    } else if (value instanceof Map<?, ?> it) {
      return anyHashVaries(it.keySet(), mayProbe, depth)
          || anyHashVaries(it.values(), mayProbe, depth);
    } else if (value.hashCode() == System.identityHashCode(value)) {
      return true;
    }
    Members members = Members.of(value.getClass());
    if (value instanceof Record) {
      return members.hasGeneratedHashCode()
          && members.fields().stream()
              .anyMatch(it -> hashVaries(Members.get(it, value), mayProbe, depth + 1));
    }
    return mayProbe
        && members.fields().stream()
            .filter(it -> !it.getType().isPrimitive() && !it.getType().isArray())
            .anyMatch(
                it -> hashVaries(Members.get(it, value), true, depth + 1) && isInHash(it, value));
  }

  /** Returns whether a hash code depends on a field, which this clears for a moment. */
  private static boolean isInHash(Field field, Object owner) {
    if (Modifier.isTransient(field.getModifiers())) {
      return false;
    }
    int hash = owner.hashCode();
    Object value = Members.get(field, owner);
    Members.set(field, owner, null);
    try {
      return owner.hashCode() != hash;
    } catch (RuntimeException usesIt) {
      return true;
    } finally {
      Members.set(field, owner, value);
    }
  }
}
