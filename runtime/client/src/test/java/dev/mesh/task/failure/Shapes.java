package dev.mesh.task.failure;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** Describes all that a handler can see of an exception: its getters and its own fields. */
final class Shapes {
  private final IdentityHashMap<Throwable, Integer> seen = new IdentityHashMap<>();

  static String of(Throwable failure) {
    return new Shapes().describe(failure);
  }

  private String describe(Object value) {
    if (value == null) {
      return "null";
    } else if (value instanceof Throwable it) {
      Integer number = seen.putIfAbsent(it, seen.size());
      return number != null ? "#" + number : it.getClass() + "" + parts(it);
    } else if (value instanceof Record) {
      return value.getClass() + "" + parts(value);
    } else if (value instanceof Optional<?> it) {
      return "Optional " + describe(it.orElse(null));
    } else if (value.getClass().isArray()) {
      return value.getClass()
          + all(
              IntStream.range(0, Array.getLength(value))
                  .mapToObj(i -> Array.get(value, i))
                  .toList());
    } else if (value instanceof Map<?, ?> it) {
      boolean isHashed = it.getClass() == HashMap.class || it instanceof ConcurrentHashMap;
      Map<?, ?> ordered = isHashed ? new TreeMap<>(it) : it;
      return nameOf(it, "map") + all(ordered.keySet()) + all(ordered.values());
    } else if (value instanceof SortedSet<?> it) {
      return nameOf(it, "sorted") + it.comparator() + all(it);
    } else if (value instanceof Collection<?> it) {
      return nameOf(it, it instanceof Set ? "set" : "list") + all(it);
    }
    return value.getClass() + " " + value;
  }

  private static String nameOf(Object container, String family) {
    Class<?> type = container.getClass();
    // A view, whose class no code can name, may come back as the usual class of its family.
    boolean isUsual = type == ArrayList.class || type == LinkedHashSet.class;
    return Modifier.isPublic(type.getModifiers()) && !isUsual ? type.getName() : family;
  }

  private String all(Collection<?> items) {
    return items.stream().map(this::describe).toList().toString();
  }

  private List<String> parts(Object value) {
    List<String> parts = new ArrayList<>();
    List<Method> methods = new ArrayList<>(List.of(value.getClass().getMethods()));
    methods.sort(Comparator.comparing(Method::getName));
    try {
      for (Method it : methods) {
        if (it.getName().matches("get(?!StackTrace|Class$).+") && it.getParameterCount() == 0) {
          parts.add(it.getName() + "=" + describe(it.invoke(value)));
        }
      }
      for (Class<?> it = value.getClass();
          getClass().getClassLoader().equals(it.getClassLoader());
          it = it.getSuperclass()) {
        for (Field field : it.getDeclaredFields()) {
          field.setAccessible(true);
          parts.add(field.getName() + "=" + describe(field.get(value)));
        }
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
    return parts;
  }
}
