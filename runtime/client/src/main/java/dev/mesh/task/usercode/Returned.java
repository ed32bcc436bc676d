package dev.mesh.task.usercode;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Awaits the work that a handler or a step has returned in place of a value: a stage, a {@code
 * Future}, or Reactor's {@code Mono} or {@code Flux}.
 */
public final class Returned {
  /** The time between two calls of {@link Watcher#check}. */
  public static final long CHECK_MILLIS = 250;

  /** Follows one wait, on the thread that waits. */
  public interface Watcher {
    /** Ends the wait by throwing. */
    default void check() {}

    /** Sees a {@code Mono} or {@code Flux} before its work starts. */
    default void beforeSubscription(Object work) throws Exception {}

    /** Gets a future whose work goes on although the wait was interrupted. */
    default void abandon(Future<?> work) {}
  }

  private Returned() {}

  /** Returns the value of such work, a list for a {@code Flux}, and any other object as it is. */
  public static Object valueOf(Object returned, Watcher watcher) throws Exception {
    if (returned == null || !isWork(returned.getClass())) {
      return returned;
    } else if (Reactor.isReactive(returned.getClass())) {
      return valueOf(awaitReactive(returned, watcher), watcher);
    }
    Future<?> future =
        returned instanceof CompletionStage<?> it ? it.toCompletableFuture() : (Future<?>) returned;
    Object value;
    try {
      value = await(future, watcher::check);
    } catch (InterruptedException e) {
      watcher.abandon(future);
      throw e;
    }
    return valueOf(value, watcher);
  }

  private static Object awaitReactive(Object work, Watcher watcher) throws Exception {
    watcher.beforeSubscription(work);
    AtomicReference<Error> fatal = new AtomicReference<>();
    Future<?> subscription = Reactor.subscribe(work, fatal::set);
    try {
      return await(
          subscription,
          () -> {
            if (fatal.get() != null) {
              throw fatal.get();
            }
            watcher.check();
          });
    } finally {
      subscription.cancel(true);
    }
  }

  private static Object await(Future<?> future, Runnable check) throws Exception {
    while (true) {
      try {
        return future.get(CHECK_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException notYet) {
        check.run();
      } catch (ExecutionException e) {
        throw causeOf(e);
      }
    }
  }

  static Exception causeOf(Exception wrapper) {
    return wrapper.getCause() instanceof Exception cause ? cause : wrapper;
  }

  /** Returns the type of {@link #valueOf} for a declared type; empty if that leaves it open. */
  public static Optional<Type> typeOfValue(Type declared) {
    Type raw = declared instanceof ParameterizedType it ? it.getRawType() : declared;
    if (!(raw instanceof Class<?> type) || !isWork(type)) {
      return Optional.of(declared);
    }
    return declared instanceof ParameterizedType it && !Reactor.isFlux(type)
        ? Optional.of(it.getActualTypeArguments()[0])
            .filter(value -> value instanceof Class || value instanceof ParameterizedType)
            .flatMap(Returned::typeOfValue)
        : Optional.empty();
  }

  private static boolean isWork(Class<?> type) {
    return CompletionStage.class.isAssignableFrom(type)
        || Future.class.isAssignableFrom(type)
        || Reactor.isReactive(type);
  }
}
