package dev.mesh.task.usercode;

import java.lang.reflect.InvocationTargetException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** Subscribes to Reactor's {@code Mono} and {@code Flux}. Reactor is known by its names alone. */
public final class Reactor {
  public static final String MONO = "reactor.core.publisher.Mono";
  public static final String FLUX = "reactor.core.publisher.Flux";
  private static final int MAX_OPERATORS = 1_000;

  /** Gets the fatal errors of the subscription that this thread works for. */
  private static final ThreadLocal<Consumer<Error>> OWNER = new ThreadLocal<>();

  private static final ClassValue<Optional<Class<?>>> BASE =
      new ClassValue<>() {
        @Override
        protected Optional<Class<?>> computeValue(Class<?> type) {
          return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
              .filter(it -> it.getName().equals(MONO) || it.getName().equals(FLUX))
              .findFirst();
        }
      };

  /** Whether the schedulers that belong to a base class pass on the {@link #OWNER}. */
  private static final ClassValue<Boolean> IS_HOOKED =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> base) {
          Function<Runnable, Runnable> hook = Reactor::withPresentOwner;
          try {
            Class.forName("reactor.core.scheduler.Schedulers", true, base.getClassLoader())
                .getMethod("onScheduleHook", String.class, Function.class)
                .invoke(null, Reactor.class.getName(), hook);
            return true;
          } catch (ReflectiveOperationException ofOldRelease) {
            return false;
          }
        }
      };

  private Reactor() {}

  static boolean isReactive(Class<?> type) {
    return BASE.get(type).isPresent();
  }

  static boolean isFlux(Class<?> type) {
    return BASE.get(type).filter(it -> it.getName().equals(FLUX)).isPresent();
  }

  /**
   * Returns the future of a value, or of a list for a {@code Flux}.
   *
   * @param onFatal gets an error like a {@code LinkageError} from a scheduler's thread, which
   *     Reactor passes to no subscriber
   */
  static Future<?> subscribe(Object work, Consumer<Error> onFatal) throws Exception {
    Class<?> base = BASE.get(work.getClass()).orElseThrow();
    if (isFlux(base)) {
      return subscribe(call(base, "collectList", work), onFatal);
    }
    Consumer<Error> before = OWNER.get();
    setOwner(IS_HOOKED.get(base) ? onFatal : null);
    try {
      return (Future<?>) call(base, "toFuture", work);
    } finally {
      setOwner(before);
    }
  }

  private static Runnable withPresentOwner(Runnable work) {
    Consumer<Error> owner = OWNER.get();
    if (owner == null) {
      return work;
    }
    return () -> {
      Consumer<Error> before = OWNER.get();
      setOwner(owner);
      try {
        work.run();
      } catch (Error fatal) {
        owner.accept(fatal);
        throw fatal;
      } finally {
        setOwner(before);
      }
    };
  }

  private static void setOwner(Consumer<Error> owner) {
    if (owner == null) {
      OWNER.remove();
    } else {
      OWNER.set(owner);
    }
  }

  /** Returns the operators of a chain. Chains inside its functions are not seen. */
  public static Stream<?> operatorsOf(Object work) throws Exception {
    Class<?> scannable =
        Class.forName("reactor.core.Scannable", true, work.getClass().getClassLoader());
    Stream<?> parents =
        scannable.isInstance(work) ? (Stream<?>) call(scannable, "parents", work) : Stream.of();
    return Stream.concat(Stream.of(work), parents).limit(MAX_OPERATORS);
  }

  private static Object call(Class<?> type, String method, Object target) throws Exception {
    try {
      return type.getMethod(method).invoke(target);
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof Error fatal) {
        throw fatal;
      }
      throw Returned.causeOf(e);
    }
  }
}
