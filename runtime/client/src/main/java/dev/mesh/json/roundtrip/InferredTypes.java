package dev.mesh.json.roundtrip;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.type.TypeFactory;
import dev.mesh.json.modules.Members;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;

/**
 * Finds the type of a value for the calls that declare none. That is the value's class, or for a
 * collection or map the class that its elements share.
 */
public final class InferredTypes {
  private static final TypeFactory TYPES = TypeFactory.defaultInstance();

  private InferredTypes() {}

  /**
   * Returns the type; empty if the value does not show it.
   *
   * @param allowsObject whether mixed elements count as {@code Object}
   */
  public static Optional<Type> of(Object value, boolean allowsObject) {
    boolean sorts = OrderRules.sortsNaturally(value);
    if (value instanceof Map<?, ?> map) {
      return shared(map.keySet(), allowsObject)
          .flatMap(key ->
              shared(map.values(), allowsObject)
                  .map(it -> TYPES.constructMapType(sorts ? SortedMap.class : Map.class, key, it)));
    } else if (value instanceof Collection<?> all) {
      return shared(all, allowsObject)
          .map(it ->
              all instanceof Set
                  ? TYPES.constructCollectionType(sorts ? SortedSet.class : Set.class, it)
                  : TYPES.constructCollectionType(sorts ? PriorityQueue.class : List.class, it));
    }
    return Optional.ofNullable(value).map(Object::getClass).filter(it -> isWhole(it)).map(it -> it);
  }

  /**
   * Replaces a subtype that only its fields tell from its siblings by their supertype, also inside
   * a collection or a map. Read as the subtype itself, a sibling would only seem to have unknown
   * fields.
   */
  public static Type withSiblings(Type type) {
    JavaType own = TYPES.constructType(type);
    if (own.isContainerType()) {
      Type element = withSiblings(own.getContentType().getRawClass());
      return element.equals(own.getContentType().getRawClass())
          ? type
          : own.withContentType(TYPES.constructType(element));
    }
    return own.isEnumType()
        ? type
        : Comparison.supertypesOf(own.getRawClass())
            .filter(InferredTypes::deducesSubtypes)
            .<Type>map(it -> it)
            .reduce(type, (lower, higher) -> higher);
  }

  private static boolean deducesSubtypes(Class<?> type) {
    return Comparison.supertypesOf(type)
        .map(it -> it.getAnnotation(JsonTypeInfo.class))
        .filter(Objects::nonNull)
        .findFirst()
        .map(it -> it.use() == JsonTypeInfo.Id.DEDUCTION)
        .orElse(hasKnownSubtypes(type) && Modifier.isAbstract(type.getModifiers()));
  }

  private static Optional<Class<?>> shared(Collection<?> values, boolean allowsObject) {
    List<?> all = values.stream().filter(Objects::nonNull).toList();
    return all.stream()
        .limit(1)
        .flatMap(first ->
            Comparison.supertypesOf(first.getClass())
                .filter(it -> it == first.getClass() || hasKnownSubtypes(it)))
        .filter(it -> isWhole(it) && all.stream().allMatch(it::isInstance))
        .findFirst()
        .or(() -> allowsObject ? Optional.of(Object.class) : Optional.empty());
  }

  private static boolean hasKnownSubtypes(Class<?> type) {
    return !Members.isOfJdk(type)
        && (type.isSealed() || type.isAnnotationPresent(JsonTypeInfo.class));
  }

  /** Returns whether a class says all about its values, which a generic one does not. */
  private static boolean isWhole(Class<?> type) {
    return type.getTypeParameters().length == 0
        && !Collection.class.isAssignableFrom(type)
        && !Map.class.isAssignableFrom(type);
  }
}
