package dev.mesh.langchain4j;

import dev.mesh.workflow.Steps;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

/**
 * A snapshot of the objects in which a tool can keep state: the tool's object, and the collections
 * and application objects in its fields. An object that another run has seen is shared, so the
 * snapshot leaves it out, with all that it holds.
 */
final class Holders {
  private static final int MAX_DEPTH = 4;
  private static final int MAX_MEMBERS = 20;
  private static final int MAX_VALUES = 2_000;
  private static final ReferenceQueue<Object> COLLECTED = new ReferenceQueue<>();

  /** The first run that has seen each object. */
  private static final Map<Identity, Identity> RUNS = new ConcurrentHashMap<>();

  /** The objects that a second run has seen. */
  private static final Set<Identity> SHARED = ConcurrentHashMap.newKeySet();

  /**
   * An object with state.
   *
   * @param isOfRun whether it surely belongs to one run, as the holder of that run's steps does
   */
  record Holder(int hash, boolean isOfRun) {}

  private static final class Identity extends WeakReference<Object> {
    private final int hash;

    Identity(Object object) {
      super(object, COLLECTED);
      hash = System.identityHashCode(object);
    }

    @Override
    public boolean equals(Object other) {
      Object object = get();
      return this == other
          || (object != null && other instanceof Identity it && it.refersTo(object));
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }

  private final Steps run;
  private final Map<String, Holder> byPath = new LinkedHashMap<>();
  private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
  private Class<?> rootType = Object.class;
  private int valuesLeft;

  private Holders(Steps run) {
    this.run = run;
  }

  /** Returns the holders by their paths, such as {@code Shop.cart}. */
  static Map<String, Holder> of(Map<String, Object> roots, Steps run) {
    for (Reference<?> gone = COLLECTED.poll(); gone != null; gone = COLLECTED.poll()) {
      RUNS.remove(gone);
      SHARED.remove(gone);
    }
    Holders holders = new Holders(run);
    roots.forEach(
        (name, root) -> {
          holders.rootType = root.getClass();
          holders.add(name, root, 0, false);
        });
    return holders.byPath;
  }

  private void add(String path, Object value, int depth, boolean isInRunsObject) {
    if (value == null
        || depth > MAX_DEPTH
        || !canHoldState(value)
        || !visited.add(value)
        || isShared(value)) {
      return;
    }
    valuesLeft = MAX_VALUES;
    if (!isOfApplication(value)) {
      boolean isForThreads = value.getClass().getName().matches(".*(concurrent|Synchronized).*");
      List<Object> members = new ArrayList<>();
      byPath.put(path, new Holder(hashOf(value, 0, members), isInRunsObject && !isForThreads));
      for (int i = 0; i < Math.min(members.size(), MAX_MEMBERS); i++) {
        add(path + "[" + i + "]", members.get(i), depth + 1, false);
      }
      return;
    }
    Map<String, Object> fields = fieldsOf(value);
    boolean hasSteps = fields.values().stream().anyMatch(Steps.class::isInstance);
    int hash = fields.values().stream().map(Holders::shallowHashOf).toList().hashCode();
    byPath.put(path, new Holder(hash, hasSteps));
    fields.forEach((name, it) -> add(path + "." + name, it, depth + 1, hasSteps));
  }

  private boolean isShared(Object value) {
    Identity identity = new Identity(value);
    if (!RUNS.computeIfAbsent(identity, it -> new Identity(run)).refersTo(run)) {
      SHARED.add(identity);
    }
    return SHARED.contains(identity);
  }

  private boolean canHoldState(Object value) {
    return isOfApplication(value)
        || value.getClass().isArray()
        || (isOfJdk(value.getClass())
            && (value instanceof Collection
                || value instanceof Map
                || value instanceof StringBuilder
                || value instanceof StringBuffer
                || value.getClass().getPackageName().endsWith(".atomic")));
  }

  private boolean isOfApplication(Object value) {
    Class<?> type = value.getClass();
    return !isOfJdk(type)
        && !type.isArray()
        && !(value instanceof Steps || value instanceof Enum)
        && type.getProtectionDomain().equals(rootType.getProtectionDomain());
  }

  private static boolean isOfJdk(Class<?> type) {
    return type.getName().startsWith("java.");
  }

  /** Hashes a container, and collects its application objects, each of which may be shared. */
  private int hashOf(Object value, int depth, List<Object> members) {
    if (value == null || depth > MAX_DEPTH || !canHoldState(value)) {
      return shallowHashOf(value);
    } else if (isOfApplication(value)) {
      members.add(value);
      return shallowHashOf(value);
    }
    try {
      Collection<?> parts = partsOf(value);
      int hash = parts.size();
      for (Object part : parts) {
        if (--valuesLeft < 0) {
          break;
        }
        hash =
            31 * hash
                + (isOfJdk(value.getClass()) && part instanceof Map.Entry<?, ?> entry
                    ? 31 * hashOf(entry.getKey(), depth + 1, members)
                        + hashOf(entry.getValue(), depth + 1, members)
                    : hashOf(part, depth + 1, members));
      }
      return hash;
    } catch (ConcurrentModificationException changing) {
      return System.identityHashCode(changing);
    }
  }

  private static Collection<?> partsOf(Object value) {
    if (value instanceof Collection<?> collection) {
      return collection;
    } else if (value instanceof Map<?, ?> map) {
      return map.entrySet();
    } else if (value instanceof AtomicReference<?> reference) {
      return Collections.singleton(reference.get());
    } else if (value.getClass().isArray()) {
      int length = Math.min(Array.getLength(value), MAX_VALUES);
      return IntStream.range(0, length).mapToObj(it -> Array.get(value, it)).toList();
    }
    boolean showsValue =
        value instanceof Number || value instanceof CharSequence || value instanceof AtomicBoolean;
    return showsValue ? List.of(value.toString()) : List.of();
  }

  /** Hashes a primitive or a text by its value, and any other object by its identity. */
  private static int shallowHashOf(Object value) {
    return value != null && value.getClass().getPackageName().equals("java.lang")
        ? value.hashCode()
        : System.identityHashCode(value);
  }

  private static Map<String, Object> fieldsOf(Object value) {
    List<Field> fields = new ArrayList<>();
    for (Class<?> type = value.getClass(); !isOfJdk(type); type = type.getSuperclass()) {
      fields.addAll(List.of(type.getDeclaredFields()));
    }
    Map<String, Object> values = new LinkedHashMap<>();
    for (Field field : fields) {
      if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0) {
        values.putIfAbsent(field.getName(), read(field, value).orElse(null));
      }
    }
    return values;
  }

  /** Reads a field, unless its module forbids that. */
  static Optional<Object> read(Field field, Object object) {
    try {
      return field.trySetAccessible() ? Optional.ofNullable(field.get(object)) : Optional.empty();
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
