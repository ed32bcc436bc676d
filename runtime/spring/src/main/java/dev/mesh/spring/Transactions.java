package dev.mesh.spring;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Asks Spring about transactions. It does so by reflection, because spring-tx may be missing. */
final class Transactions {
  private static final List<String> ANNOTATIONS =
      List.of(
          "org.springframework.transaction.annotation.Transactional",
          "jakarta.transaction.Transactional");
  private static final Set<String> WITHOUT_TRANSACTION =
      Set.of("SUPPORTS", "NOT_SUPPORTED", "NEVER");
  private static final int STATUS_ROLLED_BACK = 1;
  private static final Optional<Class<?>> MANAGER = find("TransactionSynchronizationManager");
  private static final Optional<Class<?>> CALLBACK = find("TransactionSynchronization");
  private static final boolean HAS_LISTENERS =
      ClassUtils.isPresent(
          "org.springframework.transaction.TransactionExecutionListener",
          Transactions.class.getClassLoader());

  private Transactions() {}

  private static Optional<Class<?>> find(String simpleName) {
    String name = "org.springframework.transaction.support." + simpleName;
    ClassLoader loader = Transactions.class.getClassLoader();
    return ClassUtils.isPresent(name, loader)
        ? Optional.of(ClassUtils.resolveClassName(name, loader))
        : Optional.empty();
  }

  /** Returns whether {@link RunTransactions} has the classes that it needs. */
  static boolean canBeWatched() {
    return HAS_LISTENERS;
  }

  /** Returns whether an annotation of a method, or else of its class, begins one that may write. */
  static boolean isDeclared(Method method, Class<?> type) {
    return Stream.of(method, type)
        .map(it -> MergedAnnotations.from(it, SearchStrategy.TYPE_HIERARCHY))
        .flatMap(all -> ANNOTATIONS.stream().map(name -> all.get(name)))
        .filter(MergedAnnotation::isPresent)
        .findFirst()
        .filter(it -> !it.getValue("readOnly").equals(Optional.of(true)))
        .flatMap(it -> it.getValue("propagation").or(() -> it.getValue("value")))
        .filter(it -> !WITHOUT_TRANSACTION.contains(it.toString()))
        .isPresent();
  }

  /** Returns whether this thread is in a transaction that may write. */
  static boolean isOpen() {
    return MANAGER.isPresent()
        && ask("isSynchronizationActive")
        && ask("isActualTransactionActive")
        && !ask("isCurrentTransactionReadOnly");
  }

  private static boolean ask(String question) {
    Method method = ClassUtils.getMethod(MANAGER.orElseThrow(), question);
    return Boolean.TRUE.equals(ReflectionUtils.invokeMethod(method, null));
  }

  /** Runs an action if the open transaction of this thread ends with a rollback. */
  @SuppressWarnings("ReferenceEquality") // this is the equals of the proxy
  static void onRollback(Runnable action) {
    Class<?> type = CALLBACK.orElseThrow();
    Object identity = new Object();
    InvocationHandler calls =
        (proxy, method, arguments) -> {
          if (method.getName().equals("afterCompletion")) {
            if (arguments[0].equals(STATUS_ROLLED_BACK)) {
              action.run();
            }
            return null;
          } else if (method.getName().equals("equals")) {
            return proxy == arguments[0];
          } else if (method.getDeclaringClass() == Object.class) {
            return method.invoke(identity, arguments);
          }
          return method.isDefault()
              ? InvocationHandler.invokeDefault(proxy, method, arguments)
              : null;
        };
    ReflectionUtils.invokeMethod(
        ClassUtils.getMethod(MANAGER.orElseThrow(), "registerSynchronization", type),
        null,
        Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
  }
}
