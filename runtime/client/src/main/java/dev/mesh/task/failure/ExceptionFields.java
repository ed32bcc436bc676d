package dev.mesh.task.failure;

import java.io.ObjectStreamClass;
import java.io.ObjectStreamField;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The fields of a class of exceptions, by their keys in an entry. A key is the field's name, with
 * its class if it hides another field.
 *
 * @param closed the classes from {@code Throwable} downward that only {@link ClosedFields} reaches
 * @param open the fields of the other classes
 */
record ExceptionFields(Class<?> type, List<Level> closed, Map<String, Field> open) {
  static final String MESSAGE = "detailMessage";
  static final String CAUSE = "cause";
  static final String SUPPRESSED = "suppressedExceptions";
  static final String STACK_TRACE = "stackTrace";

  /** One class, with its fields in the order of its serialized form. */
  record Level(Class<?> type, Map<String, ObjectStreamField> fields) {}

  static ExceptionFields of(Class<?> type) {
    List<Class<?>> classes = new ArrayList<>();
    for (Class<?> it = type; it != Object.class; it = it.getSuperclass()) {
      classes.add(it);
    }
    Collections.reverse(classes);
    Set<String> names = new HashSet<>();
    List<Level> closed = new ArrayList<>();
    Map<String, Field> open = new LinkedHashMap<>();
    for (Class<?> level : classes) {
      if (classes.stream().anyMatch(it -> level.isAssignableFrom(it) && isClosed(it))) {
        Map<String, ObjectStreamField> fields = new LinkedHashMap<>();
        for (ObjectStreamField it : ObjectStreamClass.lookup(level).getFields()) {
          fields.put(key(it.getName(), level, names), it);
        }
        closed.add(new Level(level, fields));
      } else {
        Stream.of(level.getDeclaredFields())
            .filter(it -> !Modifier.isStatic(it.getModifiers()) && it.trySetAccessible())
            .forEach(it -> open.put(key(it.getName(), level, names), it));
      }
    }
    return new ExceptionFields(type, closed, open);
  }

  private static String key(String name, Class<?> level, Set<String> names) {
    return names.add(name) ? name : level.getName() + "." + name;
  }

  /** Counts the JDK as closed in spite of {@code --add-opens}, so that all workers store alike. */
  private static boolean isClosed(Class<?> type) {
    return isOfJdk(type)
        || !type.getModule().isOpen(type.getPackageName(), ExceptionFields.class.getModule());
  }

  @SuppressWarnings("ReferenceEquality") // there is one such loader
  static boolean isOfJdk(Class<?> type) {
    ClassLoader loader = type.getClassLoader();
    return loader == null || loader == ClassLoader.getPlatformClassLoader();
  }

  boolean has(String key) {
    return open.containsKey(key) || closed.stream().anyMatch(it -> it.fields().containsKey(key));
  }

  /** Returns whether a field is stored: a transient one only if its class restores it itself. */
  static boolean isStored(Field field) {
    return !Modifier.isTransient(field.getModifiers())
        || declares(field.getDeclaringClass(), "readObject")
        || declares(field.getDeclaringClass(), "readResolve");
  }

  /** Returns whether deserializing a class runs code from outside the module {@code java.base}. */
  static boolean hasReadingCode(Class<?> type) {
    return !type.getModule().equals(Object.class.getModule())
        && (Stream.of("readObject", "readObjectNoData", "readResolve")
                .anyMatch(it -> declares(type, it))
            || hasReadingCode(type.getSuperclass()));
  }

  static boolean declares(Class<?> type, String method) {
    return Stream.of(type.getDeclaredMethods()).anyMatch(it -> it.getName().equals(method));
  }
}
