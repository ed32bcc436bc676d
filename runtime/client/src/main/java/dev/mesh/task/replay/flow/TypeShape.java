package dev.mesh.task.replay.flow;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The fields of a type at any depth, with their annotations, which may give them other names.
 *
 * @param hash stands for all fields in their order
 */
public record TypeShape(List<String> fields, String hash) {
  private static final int DIGITS_OF_FIELD = 4;
  private static final int MAX_SEARCHED_FIELDS = 100;

  private static final ClassValue<TypeShape> OF_CLASS =
      new ClassValue<>() {
        @Override
        protected TypeShape computeValue(Class<?> type) {
          return find(type);
        }
      };

  static TypeShape of(Type type) {
    return type instanceof Class<?> it ? OF_CLASS.get(it) : find(type);
  }

  private static TypeShape find(Type type) {
    List<String> fields = new ArrayList<>();
    describe(type, new HashSet<>(), fields);
    return new TypeShape(List.copyOf(fields), hashOf(fields));
  }

  private static String hashOf(List<String> fields) {
    return Integer.toHexString(fields.hashCode());
  }

  private static void describe(Type type, Set<Type> seen, List<String> words) {
    if (type instanceof ParameterizedType it) {
      describe(it.getRawType(), seen, words);
      Stream.of(it.getActualTypeArguments()).forEach(argument -> describe(argument, seen, words));
    } else if (type instanceof Class<?> it && it.isArray()) {
      describe(it.getComponentType(), seen, words);
    } else if (type instanceof Class<?> it && it.getClassLoader() != null && seen.add(it)) {
      for (Field field : it.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers())) {
          words.add(field.getName() + Arrays.toString(field.getAnnotations()));
          describe(field.getGenericType(), seen, words);
        }
      }
      describe(it.getGenericSuperclass(), seen, words);
    }
  }

  /** Returns four letters or digits for each field. */
  String fieldHashes() {
    return fields.stream().map(TypeShape::hashOfField).collect(Collectors.joining());
  }

  private static String hashOfField(String field) {
    int values = 36 * 36 * 36 * 36;
    // The leading 1 keeps the zeros.
    return Integer.toString(values + Math.floorMod(field.hashCode(), values), 36).substring(1);
  }

  /** Returns whether this has each field of some {@link #fieldHashes}. */
  boolean hasAll(String fieldHashes) {
    List<String> own = new ArrayList<>(fields.stream().map(TypeShape::hashOfField).toList());
    for (int i = 0; i + DIGITS_OF_FIELD <= fieldHashes.length(); i += DIGITS_OF_FIELD) {
      if (!own.remove(fieldHashes.substring(i, i + DIGITS_OF_FIELD))) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether this is the shape behind a hash, with further fields at one place. */
  boolean isExtensionOf(String earlierHash) {
    for (int from = 0; from < fields.size() && fields.size() <= MAX_SEARCHED_FIELDS; from++) {
      for (int to = from + 1; to <= fields.size(); to++) {
        List<String> rest = new ArrayList<>(fields);
        rest.subList(from, to).clear();
        if (hashOf(rest).equals(earlierHash)) {
          return true;
        }
      }
    }
    return false;
  }
}
