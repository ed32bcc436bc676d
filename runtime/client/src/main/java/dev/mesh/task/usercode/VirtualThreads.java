package dev.mesh.task.usercode;

import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;

/** The calls of JDK 21 for virtual threads. They use reflection, because the build is for 17. */
final class VirtualThreads {
  private static final Optional<Method> IS_VIRTUAL = findIsVirtual();

  private VirtualThreads() {}

  private static Optional<Method> findIsVirtual() {
    try {
      return Optional.of(Thread.class.getMethod("isVirtual"));
    } catch (NoSuchMethodException oldJdk) {
      return Optional.empty();
    }
  }

  /** Returns whether the calling thread is virtual. */
  static boolean isCurrent() {
    try {
      return IS_VIRTUAL.isPresent() && (Boolean) IS_VIRTUAL.get().invoke(Thread.currentThread());
    } catch (ReflectiveOperationException e) {
      throw unavailable(e);
    }
  }

  static ThreadFactory factory() {
    try {
      Object builder = Thread.class.getMethod("ofVirtual").invoke(null);
      return (ThreadFactory)
          Class.forName("java.lang.Thread$Builder").getMethod("factory").invoke(builder);
    } catch (ReflectiveOperationException e) {
      throw unavailable(e);
    }
  }

  static ExecutorService perTask(ThreadFactory threads) {
    try {
      return (ExecutorService)
          Executors.class
              .getMethod("newThreadPerTaskExecutor", ThreadFactory.class)
              .invoke(null, threads);
    } catch (ReflectiveOperationException e) {
      throw unavailable(e);
    }
  }

  private static IllegalStateException unavailable(ReflectiveOperationException cause) {
    return new IllegalStateException(
        "JDK %s makes no virtual threads; use platform threads".formatted(Runtime.version()),
        cause);
  }
}
