package dev.mesh.json.modules;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What reflection says about a class.
 *
 * @param fields the fields of an instance, except those that the JDK or a module hides
 * @param stored those of the fields that are not marked as transient, as ignored, or with the
 *     {@code @LazyInit} of Guava's caches
 * @param shown those of the stored fields that are public or have a public accessor
 * @param hasGeneratedHashCode whether the class is a record with the compiler's hash code
 */
public record Members(
    List<Field> fields,
    List<Field> stored,
    List<Field> shown,
    boolean hasEquals,
    boolean hasGeneratedHashCode) {
  private static final ClassValue<Members> OF_CLASS =
      new ClassValue<>() {
        @Override
        protected Members computeValue(Class<?> type) {
          return find(type);
        }
      };

  public static Members of(Class<?> type) {
    return OF_CLASS.get(type);
  }

  public static boolean isOfJdk(Class<?> type) {
    ClassLoader loader = type.getClassLoader();
    return loader == null || loader.equals(ClassLoader.getPlatformClassLoader());
  }

  private static Members find(Class<?> type) {
    List<Field> fields = new ArrayList<>();
    for (Class<?> next = type; next != null && !isOfJdk(next); next = next.getSuperclass()) {
      Stream.of(next.getDeclaredFields())
          .filter(it -> !Modifier.isStatic(it.getModifiers()) && !it.isSynthetic())
          .filter(Field::trySetAccessible)
          .forEach(fields::add);
    }
    List<Field> stored = fields.stream().filter(it -> !isLeftOut(type, it)).toList();
    return new Members(
        List.copyOf(fields),
        stored,
        stored.stream()
            .filter(it -> Modifier.isPublic(it.getModifiers()) || !accessors(type, it).isEmpty())
            .toList(),
        method(type, "equals", Object.class)
            .filter(it -> it.getDeclaringClass() != Object.class)
            .isPresent(),
        type.isRecord() && Modifier.isFinal(method(type, "hashCode").orElseThrow().getModifiers()));
  }

  /** Returns whether two instances differ in a field that is stored, but not shown. */
  public boolean differsInHiddenField(Object one, Object other) {
    return shown.size() < stored.size()
        && stored.stream()
            .anyMatch(
                it -> !shown.contains(it) && !Objects.deepEquals(get(it, one), get(it, other)));
  }

  private static boolean isLeftOut(Class<?> type, Field field) {
    JsonIgnoreProperties ignored = type.getAnnotation(JsonIgnoreProperties.class);
    return Modifier.isTransient(field.getModifiers())
        || Stream.of(field.getAnnotations())
            .anyMatch(it -> it.annotationType().getSimpleName().equals("LazyInit"))
        || (ignored != null && List.of(ignored.value()).contains(field.getName()))
        || Stream.<AnnotatedElement>concat(Stream.of(field), accessors(type, field).stream())
            .anyMatch(it -> it.isAnnotationPresent(JsonIgnore.class));
  }

  /** Returns the public methods that are named after a field: its getters, and a fluent one. */
  static List<Method> accessors(Class<?> type, Field field) {
    String name = field.getName();
    String capital = Character.toUpperCase(name.charAt(0)) + name.substring(1);
    return Stream.of(name, "get" + capital, "is" + capital)
        .flatMap(it -> method(type, it).stream())
        .toList();
  }

  private static Optional<Method> method(Class<?> type, String name, Class<?>... parameters) {
    try {
      return Optional.of(type.getMethod(name, parameters));
    } catch (NoSuchMethodException e) {
      return Optional.empty();
    }
  }

  public static Object get(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns what the accessor of a field shows, or else the field's value. */
  public static Object show(Field field, Object owner) {
    try {
      for (Method it : accessors(owner.getClass(), field)) {
        if (it.getReturnType() == field.getType() && it.trySetAccessible()) {
          return it.invoke(owner);
        }
      }
    } catch (ReflectiveOperationException hasNoValue) {
      // The field decides.
    }
    return get(field, owner);
  }

  static void set(Field field, Object owner, Object value) {
    try {
      field.set(owner, value);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
