package dev.mesh.callbacks;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Wraps the mesh's services for the application. A wrapper passes each call on, and returns its
 * stage through {@link Callbacks}. A service in a result, such as a lease, is wrapped, too. So a
 * new method of a service needs no code here. The mesh itself uses its services unwrapped.
 * Thread-safe.
 */
public final class Facade {
  private final Callbacks callbacks;
  private final Predicate<Object> isDirect;
  private final Predicate<Object> grantsLocks;
  private final ClassValue<Optional<Class<?>>> serviceTypes;

  /**
   * @param services the interfaces to wrap; an object implements at most one of them
   * @param isDirect says whether this thread gets the unchanged stages of a service
   * @param grantsLocks says whether the calls of a service belong in a {@link LockScope}
   */
  public Facade(
      Callbacks callbacks,
      List<Class<?>> services,
      Predicate<Object> isDirect,
      Predicate<Object> grantsLocks) {
    this.grantsLocks = grantsLocks;
    this.callbacks = callbacks;
    this.isDirect = isDirect;
    this.serviceTypes =
        new ClassValue<>() {
          @Override
          protected Optional<Class<?>> computeValue(Class<?> type) {
            return services.stream().filter(it -> it.isAssignableFrom(type)).findFirst();
          }
        };
  }

  /** Wraps a service, also inside an {@link Optional}. Returns any other value as it is. */
  @SuppressWarnings("unchecked") // callers know a service only by its interface
  public <T> T wrap(T value) {
    if (value instanceof Optional<?> optional) {
      return (T) optional.map(this::wrap);
    }
    Class<?> type = value == null ? null : serviceTypes.get(value.getClass()).orElse(null);
    return type == null
        ? value
        : (T)
            Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, new Wrapper(value));
  }

  /** Returns the service inside a wrapper, and any other value as it is. */
  public static Object unwrap(Object value) {
    return value != null
            && Proxy.isProxyClass(value.getClass())
            && Proxy.getInvocationHandler(value) instanceof Wrapper wrapper
        ? wrapper.service
        : value;
  }

  /** Makes a call like {@link Callbacks#call}, and wraps a service in its result. */
  public <T> CompletionStage<T> call(Supplier<CompletionStage<T>> call) {
    return relay(callbacks.hasRoom() ? call.get() : callbacks.refusal());
  }

  private <T> CompletionStage<T> relay(CompletionStage<T> call) {
    return call instanceof CallbackFuture ? call : callbacks.relay(call, this::wrap, Facade::close);
  }

  /** Closes a lease or a session that has come after its future was cancelled. */
  @SuppressWarnings("ReferenceEquality")
  private static void close(Object unwanted) {
    Object value = unwanted instanceof Optional<?> optional ? optional.orElse(null) : unwanted;
    if (unwrap(value) != value && value instanceof AutoCloseable service) {
      try {
        service.close();
      } catch (Exception e) {
        throw new IllegalStateException("cannot close " + service, e);
      }
    }
  }

  /** Calls a method of a service, and throws what the method throws. */
  public static Object invoke(Object service, Method method, Object[] arguments) {
    try {
      return method.invoke(service, arguments);
    } catch (InvocationTargetException e) {
      throw Facade.<RuntimeException>rethrown(e.getCause());
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(method + " is not public", e);
    }
  }

  /** Throws a checked exception, too: the interface that the caller sees declares it. */
  @SuppressWarnings("unchecked")
  private static <E extends Throwable> RuntimeException rethrown(Throwable failure) throws E {
    throw (E) failure;
  }

  private final class Wrapper implements InvocationHandler {
    private final Object service;

    Wrapper(Object service) {
      this.service = service;
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) {
      if (method.getDeclaringClass() == Object.class && method.getName().equals("equals")) {
        return service.equals(unwrap(arguments[0]));
      } else if (method.getReturnType() != CompletionStage.class) {
        return wrap(Facade.invoke(service, method, arguments));
      } else if (isDirect.test(service)) {
        return Facade.invoke(service, method, arguments);
      }
      // A lease can always be released.
      CompletionStage<?> answer =
          callbacks.hasRoom() || service instanceof AutoCloseable
              ? relay((CompletionStage<?>) Facade.invoke(service, method, arguments))
              : relay(callbacks.refusal());
      if (grantsLocks.test(service)) {
        LockScope.record((CallbackFuture<?>) answer);
      }
      return answer;
    }
  }
}
