package dev.mesh.workflow;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Silences a logger at times. It is a proxy of that logger's interfaces, because every logging
 * library is optional here.
 */
record QuietLogger(Object logger, BooleanSupplier isSilent) implements InvocationHandler {
  @SuppressWarnings("unchecked")
  static <L> L around(L logger, BooleanSupplier isSilent) {
    Class<?> type = Objects.requireNonNull(logger, "the logger is null").getClass();
    Class<?>[] interfaces =
        withSupertypes(type)
            .filter(QuietLogger::isPublicInterface)
            .distinct()
            .toArray(Class<?>[]::new);
    if (interfaces.length == 0) {
      throw new IllegalArgumentException(
          "the logger %s has no public interface; pass a System.Logger or a logger of SLF4J, or ask steps.isReplaying()"
              .formatted(type.getName()));
    }
    return (L)
        Proxy.newProxyInstance(
            type.getClassLoader(), interfaces, new QuietLogger(logger, isSilent));
  }

  private static Stream<Class<?>> withSupertypes(Class<?> type) {
    Stream<Class<?>> direct =
        Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()));
    return Stream.concat(Stream.of(type), direct.flatMap(QuietLogger::withSupertypes));
  }

  private static boolean isPublicInterface(Class<?> type) {
    return type.isInterface()
        && Modifier.isPublic(type.getModifiers())
        && type.getModule().isExported(type.getPackageName());
  }

  @Override
  public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    if (isSilent.getAsBoolean()) {
      if (method.getReturnType() == void.class) {
        return null;
      } else if (method.getReturnType() == boolean.class) {
        return false; // no level is enabled
      } else if (method.isDefault()) {
        return InvocationHandler.invokeDefault(proxy, method, arguments); // such as atInfo()
      }
    }
    try {
      return method.invoke(logger, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}
