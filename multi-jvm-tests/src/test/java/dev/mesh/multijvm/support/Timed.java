package dev.mesh.multijvm.support;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.platform.commons.support.AnnotationSupport.findAnnotation;

import dev.mesh.testing.Patience;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Prints the time of each test, and interrupts one that takes too long. Unlike with JUnit's own
 * time-out, the failure then has the output of the {@linkplain Programs#run program} that hangs.
 */
@Target({ElementType.METHOD, ElementType.TYPE})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(Timed.Watch.class)
public @interface Timed {
  /** The time-out of one test. The factors for time and for seeds multiply it. */
  int minutes();

  /** The extension behind this annotation. */
  final class Watch implements InvocationInterceptor {
    @Override
    public void interceptTestMethod(
        Invocation<Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context)
        throws Throwable {
      Method method = call.getExecutable();
      Class<?> type = call.getTargetClass();
      int minutes =
          findAnnotation(method, Timed.class)
              .or(() -> findAnnotation(type, Timed.class))
              .orElseThrow()
              .minutes();
      long limitSeconds =
          Patience.scaledSeconds(60.0 * minutes * Languages.SEED_FACTOR).toSeconds();
      Future<?> alarm =
          CompletableFuture.runAsync(
              Thread.currentThread()::interrupt,
              CompletableFuture.delayedExecutor(limitSeconds, SECONDS, Runnable::run));
      long beganNanos = System.nanoTime();
      try {
        test.proceed();
      } finally {
        alarm.cancel(false);
        long seconds = NANOSECONDS.toSeconds(System.nanoTime() - beganNanos);
        System.out.printf(
            "%s.%s has taken %d s of at most %d s%n",
            type.getSimpleName(), method.getName(), seconds, limitSeconds);
      }
    }
  }
}
