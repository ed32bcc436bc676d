package dev.mesh.release05;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Finds the keys of database entities. JPA, Hibernate and Spring Data are known by names alone. */
final class EntityKeys {
  private static final Set<String> KEY_ANNOTATIONS = Set.of("Id", "EmbeddedId");

  /** The method by which a proxy of Hibernate returns its state. */
  private static final ClassValue<Optional<Method>> INITIALIZER =
      new ClassValue<>() {
        @Override
        protected Optional<Method> computeValue(Class<?> type) {
          try {
            return Stream.of(type.getInterfaces())
                .filter(it -> it.getSimpleName().equals("HibernateProxy"))
                .flatMap(it -> Stream.of(it.getMethods()))
                .filter(it -> it.getName().equals("getHibernateLazyInitializer"))
                .filter(Method::trySetAccessible)
                .findFirst();
          } catch (LinkageError ofOptionalLibrary) {
            return Optional.empty();
          }
        }
      };

  private EntityKeys() {}

  /** Returns whether a field is named {@code id}, or it or its getter is annotated as a key. */
  static boolean isKey(Field field) {
    return field.getName().equals("id")
        || hasAnnotation(field, KEY_ANNOTATIONS)
        || Stream.of(field.getDeclaringClass().getDeclaredMethods())
            .filter(it -> it.getName().equalsIgnoreCase("get" + field.getName()))
            .anyMatch(it -> hasAnnotation(it, KEY_ANNOTATIONS));
  }

  /** Returns whether all fields of a class together are one value, as in a composite key. */
  static boolean isComposite(Class<?> type) {
    return hasAnnotation(type, Set.of("Embeddable"));
  }

  private static boolean hasAnnotation(AnnotatedElement element, Set<String> names) {
    return Stream.of(element.getAnnotations())
        .anyMatch(it -> names.contains(it.annotationType().getSimpleName()));
  }

  /** Returns the key behind a lazy proxy, whose own fields are null. Does not load the entity. */
  static Optional<Object> ofProxy(Object value) {
    Optional<Method> initializer = INITIALIZER.get(value.getClass());
    if (initializer.isEmpty()) {
      return Optional.empty();
    }
    try {
      Method key = initializer.get().getReturnType().getMethod("getInternalIdentifier");
      key.setAccessible(true);
      return Optional.ofNullable(key.invoke(initializer.get().invoke(value)));
    } catch (ReflectiveOperationException ofOldRelease) {
      return Optional.empty();
    }
  }
}
