package dev.mesh.spring;

import static org.springframework.transaction.support.TransactionSynchronizationManager.bindResource;
import static org.springframework.transaction.support.TransactionSynchronizationManager.getResourceMap;
import static org.springframework.transaction.support.TransactionSynchronizationManager.getSynchronizations;
import static org.springframework.transaction.support.TransactionSynchronizationManager.unbindResource;

import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds out whether this thread uses its open transaction, from the creation of this object on.
 * Needs spring-tx. Used by one thread.
 *
 * <p>JDBC and JPA code joins a transaction through a holder that Spring has bound to the thread. So
 * each holder is replaced by a proxy that notes such a call. Any transaction with another resource,
 * or with none, counts as used.
 */
final class TransactionUse implements AutoCloseable {

  private static final String JDBC = "org.springframework.jdbc.datasource.ConnectionHolder";
  private static final String JPA = "org.springframework.orm.jpa.EntityManagerHolder";
  private static final Set<String> JOINS =
      Set.of("getConnection", "getConnectionHandle", "getEntityManager");

  private final Map<Object, Object> holders = new HashMap<>(getResourceMap());
  private final int callbacks = getSynchronizations().size();
  private final boolean isWatched =
      !holders.isEmpty() && holders.values().stream().allMatch(TransactionUse::canBeWatched);
  private boolean hasJoined;

  TransactionUse() {
    if (isWatched) {
      holders.forEach((key, holder) -> rebind(key, proxyOf(holder)));
    }
  }

  /** An open JDBC holder has handed out its connection, which code can then use without a call. */
  private static boolean canBeWatched(Object holder) {
    String type = holder.getClass().getName();
    return type.equals(JPA) || (type.equals(JDBC) && !((ResourceHolderSupport) holder).isOpen());
  }

  private Object proxyOf(Object holder) {
    ProxyFactory proxy = new ProxyFactory(holder);
    proxy.setProxyTargetClass(true);
    MethodInterceptor noting =
        call -> {
          hasJoined |= JOINS.contains(call.getMethod().getName());
          return call.proceed();
        };
    proxy.addAdvice(noting);
    return proxy.getProxy(holder.getClass().getClassLoader());
  }

  private static void rebind(Object key, Object holder) {
    unbindResource(key);
    bindResource(key, holder);
  }

  /** Returns false if it is certain that a rollback would undo nothing that was done so far. */
  boolean isPossible() {
    return !isWatched
        || hasJoined
        || getSynchronizations().size() != callbacks
        || !getResourceMap().keySet().equals(holders.keySet())
        || holders.values().stream().anyMatch(TransactionUse::mayHaveChangedEntities);
  }

  /** A loaded entity can be changed without a call. Only Hibernate tells whether that was done. */
  private static boolean mayHaveChangedEntities(Object holder) {
    if (!holder.getClass().getName().equals(JPA)) {
      return false;
    }
    Object session =
        ReflectionUtils.invokeMethod(
            ClassUtils.getMethod(holder.getClass(), "getEntityManager"), holder);
    Method isDirty = ClassUtils.getMethodIfAvailable(session.getClass(), "isDirty");
    return isDirty == null || Boolean.TRUE.equals(ReflectionUtils.invokeMethod(isDirty, session));
  }

  @Override
  public void close() {
    if (isWatched) {
      holders.forEach(TransactionUse::rebind);
    }
  }
}
