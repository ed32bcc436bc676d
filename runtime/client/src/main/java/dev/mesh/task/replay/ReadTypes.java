package dev.mesh.task.replay;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Tells a renamed field from untidy input. Both look the same: a value has a field that the type
 * lacks, and lacks one that the type has. So a run notes the shapes of the types that it reads. A
 * type has changed if its shape is new, while a noted shape has not come again. Thread-safe.
 */
final class ReadTypes {
  private static final int MAX_NOTED = 100;

  private static final ClassValue<String> SHAPES =
      new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
          return hashOf(type);
        }
      };

  private final RunHistory history;
  private final Set<String> used = new LinkedHashSet<>();
  private int noted;

  ReadTypes(RunHistory history) {
    this.history = history;
  }

  /** Notes that the handler will read a value as this type, and returns the type's shape. */
  synchronized String use(Type type) {
    String shape = type instanceof Class<?> it ? SHAPES.get(it) : hashOf(type);
    if (used.size() < MAX_NOTED) {
      used.add(shape);
    }
    return shape;
  }

  synchronized boolean hasChanged(String shape) {
    List<String> earlier = earlier();
    return !earlier.contains(shape) && !used.containsAll(earlier);
  }

  private List<String> earlier() {
    return history
        .find(EntryKind.TYPES)
        .map(it -> List.of(it.value().asUtf8().split(" ")))
        .orElse(List.of());
  }

  /** Returns the value of a new note, if the run has used other types than the last note has. */
  synchronized Optional<Bytes> takeNote() {
    boolean isNew = used.size() > noted && !List.copyOf(used).equals(earlier());
    noted = used.size();
    return isNew ? Optional.of(Bytes.utf8(String.join(" ", used))) : Optional.empty();
  }

  private static String hashOf(Type type) {
    List<String> words = new ArrayList<>();
    describe(type, new HashSet<>(), words);
    return Integer.toHexString(words.hashCode());
  }

  /** Lists the fields at any depth, with their annotations, which may give them other names. */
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
}
