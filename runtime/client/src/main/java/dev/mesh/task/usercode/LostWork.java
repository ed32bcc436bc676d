package dev.mesh.task.usercode;

import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/** Finds work in a result that nobody runs or awaits, such as a list of {@code Mono}s. */
public final class LostWork {
  /** The most elements of a container that are looked at. */
  private static final int MAX_ELEMENTS = 16;

  private static final int MAX_DEPTH = 2;

  /** The noun for the objects of a class that are work; empty for a class of values. */
  private static final ClassValue<Optional<String>> NOUN =
      new ClassValue<>() {
        @Override
        protected Optional<String> computeValue(Class<?> type) {
          if (Reactor.isReactive(type)) {
            return Optional.of(Reactor.isFlux(type) ? "Flux" : "Mono");
          }
          return Stream.of(
                  Future.class,
                  CompletionStage.class,
                  Callable.class,
                  Flow.Publisher.class,
                  Stream.class)
              .filter(it -> it.isAssignableFrom(type))
              .map(Class::getSimpleName)
              .findFirst()
              .or(() -> Optional.of("lambda").filter(any -> type.isHidden()));
        }
      };

  private LostWork() {}

  /** Returns a description like "a Callable", or empty if the result has no such work. */
  public static Optional<String> in(Object result) {
    try {
      return find(result, 0);
    } catch (RuntimeException changedOrLazy) {
      return Optional.empty();
    }
  }

  private static Optional<String> find(Object value, int depth) {
    if (value == null || isScalar(value) || hasSucceeded(value)) {
      return Optional.empty();
    }
    Optional<String> noun = NOUN.get(value.getClass());
    if (noun.isPresent()) {
      return Optional.of((depth == 0 ? "a " : "a container with a ") + noun.get());
    }
    return depth == MAX_DEPTH
        ? Optional.empty()
        : elementsOf(value)
            .limit(MAX_ELEMENTS)
            .filter(Objects::nonNull)
            .flatMap(it -> find(it, depth + 1).stream())
            .findFirst();
  }

  private static boolean isScalar(Object value) {
    return value instanceof String || value instanceof Number || value instanceof Boolean;
  }

  private static boolean hasSucceeded(Object value) {
    return value instanceof Future<?> future
        && future.isDone()
        && !future.isCancelled()
        && !(future instanceof CompletableFuture<?> it && it.isCompletedExceptionally());
  }

  /** Leaves the collections of libraries alone, which may load their elements from a database. */
  private static Stream<?> elementsOf(Object value) {
    if (value instanceof Object[] array) {
      return Arrays.stream(array);
    } else if (value.getClass().getClassLoader() != null) {
      return Stream.of();
    } else if (value instanceof Map<?, ?> map) {
      return map.values().stream();
    } else if (value instanceof Collection<?> collection) {
      return collection.stream();
    }
    return value instanceof Optional<?> optional ? optional.stream() : Stream.of();
  }
}
