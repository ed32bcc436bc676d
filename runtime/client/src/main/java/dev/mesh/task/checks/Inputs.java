package dev.mesh.task.checks;

import dev.mesh.task.Task;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * A copy of the plain data that a call gets. Clients, loggers, mocks and all other objects are left
 * out.
 */
final class Inputs {
  static final String PAYLOAD = "payload";

  private static final int MAX_INPUTS = 200;
  private static final int MAX_DEPTH = 8;
  private static final Set<Class<?>> SCALARS =
      Set.of(
          Boolean.class,
          Character.class,
          Byte.class,
          Short.class,
          Integer.class,
          Long.class,
          Float.class,
          Double.class,
          BigInteger.class,
          BigDecimal.class,
          UUID.class);

  /** Any other collection may do work when it is read, or have no fixed order. */
  private static final Set<Class<?>> CONTAINERS =
      Set.copyOf(
          List.of(
              ArrayList.class,
              HashMap.class,
              LinkedHashMap.class,
              List.of().getClass(),
              List.of(0).getClass(),
              Map.of().getClass(),
              Map.of(0, 0).getClass()));

  /**
   * One scalar, or the size of one container.
   *
   * @param holders the objects around the value that a step could change
   */
  record Input(String text, List<Object> holders) {
    /** An object that outlives runs is a part of the world, so its values never count. */
    @SuppressWarnings("ReferenceEquality")
    boolean differsFrom(Input other) {
      return !text.equals(other.text)
          && IntStream.range(0, Math.min(holders.size(), other.holders.size()))
              .noneMatch(it -> holders.get(it) == other.holders.get(it));
    }
  }

  private final Map<String, Input> byPath = new LinkedHashMap<>();
  private int visited;

  private Inputs() {}

  /**
   * Returns the payload of a child, or the captures of a step's work by paths like {@code capture
   * 1.cents}.
   */
  static Map<String, Input> of(Object given) {
    Inputs inputs = new Inputs();
    try {
      if (given instanceof Task child) {
        inputs.byPath.put(PAYLOAD, new Input(child.payload().asUtf8(), List.of()));
      } else {
        inputs.add("", given, List.of(), 0);
      }
    } catch (IllegalAccessException | LinkageError | ConcurrentModificationException unreadable) {
      inputs.byPath.clear();
    }
    return inputs.byPath;
  }

  private void add(String path, Object value, List<Object> holders, int depth)
      throws IllegalAccessException {
    if (++visited > MAX_INPUTS || depth > MAX_DEPTH) {
      return;
    }
    if (isScalar(value)) {
      String text = value instanceof Enum<?> it ? it.name() : String.valueOf(value);
      byPath.put(path, new Input(value instanceof String ? "'" + text + "'" : text, holders));
      return;
    }
    Map<String, Object> parts = partsOf(value);
    List<Object> inner = new ArrayList<>(holders);
    if (CONTAINERS.contains(value.getClass())) {
      inner.add(value);
      int size = value instanceof List<?> it ? it.size() : ((Map<?, ?>) value).size();
      byPath.put(path, new Input("of the size " + size, inner));
    }
    for (Map.Entry<String, Object> part : parts.entrySet()) {
      if (!isOfEngine(value.getClass())) {
        add(
            path.isEmpty() ? part.getKey() : path + "." + part.getKey(),
            part.getValue(),
            inner,
            depth + 1);
      } else if (part.getValue() != null && part.getValue().getClass().isSynthetic()) {
        add(path, part.getValue(), inner, depth + 1); // the engine has wrapped the handler's lambda
      }
    }
  }

  private static boolean isOfEngine(Class<?> type) {
    return type.getName().startsWith("dev.mesh.task.")
        || type.getName().startsWith("dev.mesh.workflow.");
  }

  private static boolean isScalar(Object value) {
    return value == null
        || value instanceof String
        || value instanceof Enum<?>
        || SCALARS.contains(value.getClass())
        || (value instanceof Comparable<?>
            && value.getClass().getPackageName().equals("java.time"));
  }

  private static Map<String, Object> partsOf(Object value) throws IllegalAccessException {
    Class<?> type = value.getClass();
    Map<String, Object> parts = new LinkedHashMap<>();
    if (CONTAINERS.contains(type) && value instanceof List<?> list) {
      list.stream().limit(MAX_INPUTS).forEach(it -> parts.put(String.valueOf(parts.size()), it));
    } else if (CONTAINERS.contains(type) && value instanceof Map<?, ?> map) {
      map.entrySet().stream()
          .limit(MAX_INPUTS)
          .filter(it -> isScalar(it.getKey()))
          .forEach(it -> parts.put(String.valueOf(it.getKey()), it.getValue()));
    } else if (type.isSynthetic() || type.isRecord()) {
      for (Field field : type.getDeclaredFields()) {
        if (Modifier.isFinal(field.getModifiers())
            && !Modifier.isStatic(field.getModifiers())
            && field.trySetAccessible()) {
          parts.put(
              type.isRecord() ? field.getName() : "capture " + (parts.size() + 1),
              field.get(value));
        }
      }
    }
    return parts;
  }
}
