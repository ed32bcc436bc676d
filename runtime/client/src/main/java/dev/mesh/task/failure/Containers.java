package dev.mesh.task.failure;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Hashtable;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Properties;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.Stack;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.Vector;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * The collections and maps that a reader creates. Any other, such as the result of {@code List.of}
 * or a library's list, gets a substitute with the same interface, elements and order.
 */
@SuppressWarnings({"unchecked", "rawtypes", "JdkObsolete"})
final class Containers {
  /**
   * A class of collections or maps.
   *
   * @param create makes an empty one from the result of {@link #argumentOf}
   */
  record Kind(Class<?> type, Function<Object, Object> create) {}

  private static final Pattern READ_ONLY =
      Pattern.compile("Immutable|Unmodifiable|Empty|Singleton");

  private static final List<Kind> ALL =
      List.of(
          new Kind(ArrayList.class, any -> new ArrayList<>()),
          new Kind(LinkedList.class, any -> new LinkedList<>()),
          new Kind(ArrayDeque.class, any -> new ArrayDeque<>()),
          new Kind(Vector.class, any -> new Vector<>()),
          new Kind(Stack.class, any -> new Stack<>()),
          new Kind(PriorityQueue.class, order -> new PriorityQueue<>((Comparator) order)),
          new Kind(HashSet.class, any -> new HashSet<>()),
          new Kind(LinkedHashSet.class, any -> new LinkedHashSet<>()),
          new Kind(TreeSet.class, order -> new TreeSet<>((Comparator) order)),
          new Kind(EnumSet.class, type -> EnumSet.noneOf((Class) type)),
          new Kind(HashMap.class, any -> new HashMap<>()),
          new Kind(LinkedHashMap.class, any -> new LinkedHashMap<>()),
          new Kind(TreeMap.class, order -> new TreeMap<>((Comparator) order)),
          new Kind(EnumMap.class, type -> new EnumMap<>((Class) type)),
          new Kind(IdentityHashMap.class, any -> new IdentityHashMap<>()),
          new Kind(Hashtable.class, any -> new Hashtable<>()),
          new Kind(Properties.class, any -> new Properties()),
          new Kind(CopyOnWriteArrayList.class, any -> new CopyOnWriteArrayList<>()),
          new Kind(CopyOnWriteArraySet.class, any -> new CopyOnWriteArraySet<>()),
          new Kind(ConcurrentLinkedQueue.class, any -> new ConcurrentLinkedQueue<>()),
          new Kind(ConcurrentLinkedDeque.class, any -> new ConcurrentLinkedDeque<>()),
          new Kind(LinkedBlockingQueue.class, any -> new LinkedBlockingQueue<>()),
          new Kind(LinkedBlockingDeque.class, any -> new LinkedBlockingDeque<>()),
          new Kind(ConcurrentHashMap.class, any -> new ConcurrentHashMap<>()),
          new Kind(ConcurrentSkipListSet.class, it -> new ConcurrentSkipListSet<>((Comparator) it)),
          new Kind(
              ConcurrentSkipListMap.class, it -> new ConcurrentSkipListMap<>((Comparator) it)));

  private Containers() {}

  static Kind named(String name) {
    return ALL.stream()
        .filter(it -> it.type().getSimpleName().equals(name))
        .findFirst()
        .orElseThrow(() -> new UnreadableFailure("this release stores no " + name));
  }

  /** Returns the kind that has the very class of a collection or a map. */
  static Optional<Kind> of(Object value) {
    Class<?> type = value instanceof EnumSet ? EnumSet.class : value.getClass();
    return ALL.stream().filter(it -> it.type() == type).findFirst();
  }

  /**
   * Returns the kind of a substitute. An unsorted one keeps the order that the original has now.
   */
  static Kind substituteFor(Object value, boolean canSort) {
    if (value instanceof Map) {
      return named(canSort && value instanceof SortedMap ? "TreeMap" : "LinkedHashMap");
    } else if (value instanceof Set) {
      return named(canSort && value instanceof SortedSet ? "TreeSet" : "LinkedHashSet");
    }
    return named(value instanceof Queue ? "LinkedList" : "ArrayList");
  }

  /** Returns whether a collection or a map is one of the JDK that refuses changes. */
  static boolean isReadOnly(Object value) {
    Class<?> type = value.getClass();
    return type.getClassLoader() == null && READ_ONLY.matcher(type.getName()).find();
  }

  static Object readOnly(Object substitute) {
    return switch (substitute) {
      case NavigableMap<?, ?> it -> Collections.unmodifiableNavigableMap(it);
      case Map<?, ?> it -> Collections.unmodifiableMap(it);
      case NavigableSet<?> it -> Collections.unmodifiableNavigableSet(it);
      case Set<?> it -> Collections.unmodifiableSet(it);
      default -> Collections.unmodifiableList((List<?>) substitute);
    };
  }

  /** Returns the comparator or the class of enums that a container was made with, or null. */
  static Object argumentOf(Object value) throws IOException {
    return switch (value) {
      case SortedSet<?> it -> it.comparator();
      case SortedMap<?, ?> it -> it.comparator();
      case PriorityQueue<?> it -> it.comparator();
      case EnumSet<?> it -> enumOf(it, it);
      case EnumMap<?, ?> it -> enumOf(it, it.keySet());
      default -> null;
    };
  }

  private static Class<?> enumOf(Object container, Set<? extends Enum<?>> keys) throws IOException {
    if (!keys.isEmpty()) {
      return keys.iterator().next().getDeclaringClass();
    }
    // An empty container tells its class of enums only to a stream.
    List<Class<?>> classes = new ArrayList<>();
    try (ObjectOutputStream out =
        new ObjectOutputStream(OutputStream.nullOutputStream()) {
          @Override
          protected void annotateClass(Class<?> type) {
            classes.add(type);
          }
        }) {
      out.writeObject(container);
    }
    return classes.stream().filter(Class::isEnum).findFirst().orElseThrow();
  }

  /** Adds elements to a collection, or keys and values in turns to a map. */
  static void fill(Object container, List<Object> items) {
    if (container instanceof Map map) {
      for (int i = 0; i < items.size(); i += 2) {
        map.put(items.get(i), items.get(i + 1));
      }
    } else {
      ((Collection) container).addAll(items);
    }
  }
}
