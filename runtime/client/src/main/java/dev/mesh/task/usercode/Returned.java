package dev.mesh.task.usercode;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/**
 * Awaits the work that a handler or a step has returned in place of a value: a stage, a {@code
 * Future}, or Reactor's {@code Mono} or {@code Flux}. Reactor is known by its names alone.
 */
public final class Returned {
  private static final String MONO = "reactor.core.publisher.Mono";
  private static final String FLUX = "reactor.core.publisher.Flux";

  private Returned() {}

  /** Returns the value of such work, a list for a {@code Flux}, and any other object as it is. */
  public static Object valueOf(Object returned) throws Exception {
    if (returned instanceof CompletionStage<?> stage) {
      return valueOf(await(stage.toCompletableFuture()));
    } else if (returned instanceof Future<?> future) {
      return valueOf(await(future));
    }
    Optional<Class<?>> reactive =
        Optional.ofNullable(returned).flatMap(it -> reactiveBase(it.getClass()));
    if (reactive.isEmpty()) {
      return returned;
    } else if (reactive.get().getName().equals(FLUX)) {
      return valueOf(call(reactive.get(), "collectList", returned));
    }
    Future<?> subscription = (Future<?>) call(reactive.get(), "toFuture", returned);
    try {
      return valueOf(await(subscription));
    } finally {
      subscription.cancel(true);
    }
  }

  /** Returns the type of {@link #valueOf} for a declared type; empty if that leaves it open. */
  public static Optional<Type> typeOfValue(Type declared) {
    Type raw = declared instanceof ParameterizedType it ? it.getRawType() : declared;
    if (!(raw instanceof Class<?> type) || !isWork(type)) {
      return Optional.of(declared);
    }
    return declared instanceof ParameterizedType it && !type.getName().equals(FLUX)
        ? Optional.of(it.getActualTypeArguments()[0])
            .filter(value -> value instanceof Class || value instanceof ParameterizedType)
            .flatMap(Returned::typeOfValue)
        : Optional.empty();
  }

  private static boolean isWork(Class<?> type) {
    return CompletionStage.class.isAssignableFrom(type)
        || Future.class.isAssignableFrom(type)
        || reactiveBase(type).isPresent();
  }

  private static Optional<Class<?>> reactiveBase(Class<?> type) {
    return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
        .filter(it -> it.getName().equals(MONO) || it.getName().equals(FLUX))
        .findFirst();
  }

  private static Object call(Class<?> base, String method, Object target) throws Exception {
    try {
      return base.getMethod(method).invoke(target);
    } catch (InvocationTargetException e) {
      throw causeOf(e);
    }
  }

  private static Object await(Future<?> future) throws Exception {
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw causeOf(e);
    }
  }

  private static Exception causeOf(Exception wrapper) {
    return wrapper.getCause() instanceof Exception cause ? cause : wrapper;
  }
}
