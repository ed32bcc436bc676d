package dev.mesh.spring;

import dev.mesh.task.usercode.ThreadGuard;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.springframework.context.i18n.LocaleContext;
import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Keeps what Spring binds to a thread from reaching the thread's next task: the transaction, the
 * locale, the request and the user. A step on its handler's thread shares the last three with the
 * handler, and one on another thread gets the locale and the user. Thread-safe.
 */
final class SpringThreads implements ThreadGuard {
  /** One of Spring's variables of a thread. */
  private record Variable(Supplier<Object> get, Consumer<Object> set, boolean isCarried) {
    Runnable save() {
      Object before = get.get();
      return () -> {
        if (!Objects.equals(get.get(), before)) {
          set.accept(before);
        }
      };
    }
  }

  private static final List<Variable> VARIABLES = findVariables();
  private static final ThreadLocal<Boolean> IS_INSIDE = ThreadLocal.withInitial(() -> false);

  @Override
  public Scope enter() {
    Scope transactions = Transactions.canBeWatched() ? RunTransactions.enter() : Optional::empty;
    if (IS_INSIDE.get()) {
      return transactions;
    }
    List<Runnable> restores = VARIABLES.stream().map(Variable::save).toList();
    IS_INSIDE.set(true);
    return () -> {
      try {
        return transactions.leave();
      } finally {
        IS_INSIDE.remove();
        restores.forEach(Runnable::run);
      }
    };
  }

  @Override
  public boolean isInTransaction() {
    return Transactions.isOpen();
  }

  @Override
  public ThreadGuard snapshot() {
    List<Runnable> values =
        VARIABLES.stream().filter(Variable::isCarried).map(Variable::save).toList();
    return () -> {
      List<Runnable> restores = VARIABLES.stream().map(Variable::save).toList();
      values.forEach(Runnable::run);
      return () -> {
        restores.forEach(Runnable::run);
        return Optional.empty();
      };
    };
  }

  private static List<Variable> findVariables() {
    List<Variable> found = new ArrayList<>();
    found.add(
        new Variable(
            LocaleContextHolder::getLocaleContext,
            it -> LocaleContextHolder.setLocaleContext((LocaleContext) it),
            true));
    find("org.springframework.web.context.request.RequestContextHolder")
        .map(SpringThreads::request)
        .ifPresent(found::add);
    find("org.springframework.security.core.context.SecurityContextHolder")
        .map(SpringThreads::user)
        .ifPresent(found::add);
    return List.copyOf(found);
  }

  private static Optional<Class<?>> find(String name) {
    ClassLoader loader = SpringThreads.class.getClassLoader();
    return ClassUtils.isPresent(name, loader)
        ? Optional.of(ClassUtils.resolveClassName(name, loader))
        : Optional.empty();
  }

  private static Variable request(Class<?> holder) {
    Method get = ClassUtils.getMethod(holder, "getRequestAttributes");
    Method set = ClassUtils.getMethod(holder, "setRequestAttributes", get.getReturnType());
    return new Variable(() -> call(get, null), it -> call(set, null, it), false);
  }

  /** Code changes a security context in place, so the variable is its authentication. */
  private static Variable user(Class<?> holder) {
    Method context = ClassUtils.getMethod(holder, "getContext");
    Method clear = ClassUtils.getMethod(holder, "clearContext");
    Method get = ClassUtils.getMethod(context.getReturnType(), "getAuthentication");
    Method set =
        ClassUtils.getMethod(context.getReturnType(), "setAuthentication", get.getReturnType());
    return new Variable(
        () -> call(get, call(context, null)),
        it -> {
          call(clear, null);
          call(set, call(context, null), it);
        },
        true);
  }

  private static Object call(Method method, Object target, Object... arguments) {
    return ReflectionUtils.invokeMethod(method, target, arguments);
  }
}
