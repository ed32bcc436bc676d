package dev.mesh.cli;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/**
 * Notices a TERM or INT signal that comes after the first one; the JVM ignores those while it runs
 * its shutdown hooks. Uses {@code sun.misc.Signal} by reflection, because the compiler has a
 * warning for that class that cannot be suppressed.
 */
final class SecondSignal {
  private final AtomicBoolean hasSeenOne = new AtomicBoolean();
  private final Runnable action;

  private SecondSignal(Runnable action) {
    this.action = action;
  }

  /** Runs {@code action} at each further signal. The first signal shuts the JVM down as usual. */
  static void install(Runnable action) {
    SecondSignal second = new SecondSignal(action);
    try {
      for (String name : List.of("TERM", "INT")) {
        second.intercept(name);
      }
    } catch (ReflectiveOperationException e) {
      LoggerFactory.getLogger(SecondSignal.class)
          .warn(
              "A second signal cannot end the grace period in this JVM; start it without -Xrs", e);
    }
  }

  private void intercept(String name) throws ReflectiveOperationException {
    Class<?> signalType = Class.forName("sun.misc.Signal");
    Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
    Method register = signalType.getMethod("handle", signalType, handlerType);
    CompletableFuture<Object> usual = new CompletableFuture<>();
    InvocationHandler onSignal =
        (proxy, method, arguments) -> {
          if (method.getDeclaringClass() == Object.class) {
            return method.invoke(this, arguments);
          } else if (hasSeenOne.getAndSet(true)) {
            action.run();
            return null;
          }
          return method.invoke(usual.join(), arguments);
        };
    Object handler =
        Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {handlerType}, onSignal);
    Object signal = signalType.getConstructor(String.class).newInstance(name);
    usual.complete(register.invoke(null, signal, handler));
  }
}
