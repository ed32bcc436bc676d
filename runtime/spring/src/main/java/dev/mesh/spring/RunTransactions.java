package dev.mesh.spring;

import static org.springframework.transaction.support.TransactionSynchronizationManager.getResourceMap;
import static org.springframework.transaction.support.TransactionSynchronizationManager.getSynchronizations;
import static org.springframework.transaction.support.TransactionSynchronizationManager.isActualTransactionActive;
import static org.springframework.transaction.support.TransactionSynchronizationManager.isSynchronizationActive;
import static org.springframework.transaction.support.TransactionSynchronizationManager.registerSynchronization;
import static org.springframework.transaction.support.TransactionSynchronizationManager.unbindResource;

import dev.mesh.task.usercode.Interrupter;
import dev.mesh.task.usercode.ThreadGuard;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;
import org.springframework.util.ClassUtils;

/**
 * The transactions that one thread begins in a handler or in a step. Needs spring-tx. Used by one
 * thread.
 *
 * <ul>
 *   <li>A transaction that the mesh has interrupted fails at its commit. Spring would commit half
 *       of it, because {@code InterruptedException} is checked.
 *   <li>A transaction that is left open is rolled back, because it would take in the writes of all
 *       later tasks of the thread.
 * </ul>
 */
final class RunTransactions implements ThreadGuard.Scope {
  private static final Logger LOG = LoggerFactory.getLogger(RunTransactions.class);
  private static final ThreadLocal<RunTransactions> INNERMOST = new ThreadLocal<>();

  private static final BeanPostProcessor LATER_BEANS =
      new BeanPostProcessor() {
        @Override
        public Object postProcessBeforeInitialization(Object bean, String name) {
          listenTo(bean);
          return bean;
        }
      };

  private record Begun(AbstractPlatformTransactionManager manager, TransactionStatus status) {}

  private record Listener(AbstractPlatformTransactionManager manager)
      implements TransactionExecutionListener {
    @Override
    public void afterBegin(TransactionExecution transaction, Throwable failure) {
      RunTransactions scope = INNERMOST.get();
      if (scope != null
          && failure == null
          && transaction.isNewTransaction()
          && transaction instanceof TransactionStatus status) {
        scope.add(new Begun(manager, status));
      }
    }
  }

  /** Fails a commit by an exception, so that no step counts as done without its writes. */
  private static final class InterruptCheck implements TransactionSynchronization {
    private final Interrupter thread = Interrupter.ofThisThread();
    private final long interrupts = thread.count();
    private final boolean wasPending = interrupts > 0 && Thread.currentThread().isInterrupted();

    @Override
    public void beforeCommit(boolean isReadOnly) {
      boolean hasHit =
          thread.count() > interrupts || (wasPending && !Thread.currentThread().isInterrupted());
      if (hasHit && !isReadOnly) {
        throw new CancellationException(
            "the transaction is rolled back, because the mesh has interrupted its handler or step");
      }
    }
  }

  private final RunTransactions outer = INNERMOST.get();
  private final boolean wasActive = isSynchronizationActive();
  private final Set<Object> earlierResources = Set.copyOf(getResourceMap().keySet());

  /** The latest comes first. */
  private final Deque<Begun> begun = new ArrayDeque<>(1);

  private RunTransactions() {}

  static ThreadGuard.Scope enter() {
    RunTransactions scope = new RunTransactions();
    INNERMOST.set(scope);
    return scope;
  }

  /** Listens to the transaction managers among the beans, and creates no lazy one. */
  static void watch(ConfigurableListableBeanFactory beans) {
    beans.addBeanPostProcessor(LATER_BEANS);
    for (String name : beans.getSingletonNames()) {
      listenTo(beans.getSingleton(name));
    }
  }

  private static void listenTo(Object bean) {
    if (bean instanceof Advised proxy) {
      listenTo(AopProxyUtils.getSingletonTarget(proxy));
    } else if (bean instanceof AbstractPlatformTransactionManager manager) {
      // Other threads may be reading the present list.
      List<TransactionExecutionListener> listeners =
          new ArrayList<>(manager.getTransactionExecutionListeners());
      if (!listeners.contains(new Listener(manager))) {
        listeners.add(new Listener(manager));
        manager.setTransactionExecutionListeners(listeners);
      }
    }
  }

  private void add(Begun transaction) {
    begun.removeIf(it -> it.status().isCompleted());
    begun.push(transaction);
    if (isSynchronizationActive()) {
      registerSynchronization(new InterruptCheck());
    }
  }

  @Override
  public Optional<String> leave() {
    INNERMOST.set(outer);
    begun.removeIf(it -> it.status().isCompleted());
    boolean hasLeaked = !begun.isEmpty() || (!wasActive && isActualTransactionActive());
    begun.forEach(it -> attempt(() -> it.manager().rollback(it.status())));
    if (!wasActive && (hasLeaked || isSynchronizationActive())) {
      discardRest();
    }
    return Optional.of(
            "has left a transaction open, and the worker has rolled it back; end the transaction in a finally block, or use @Transactional or a TransactionTemplate")
        .filter(any -> hasLeaked);
  }

  /** Ends what a manager that is no bean has bound to the thread. */
  private void discardRest() {
    List<TransactionSynchronization> callbacks =
        isSynchronizationActive() ? getSynchronizations() : List.of();
    callbacks.forEach(it -> attempt(it::beforeCompletion));
    for (Object key : List.copyOf(getResourceMap().keySet())) {
      if (!earlierResources.contains(key)) {
        attempt(() -> release(unbindResource(key)));
      }
    }
    TransactionSynchronizationManager.clear();
    TransactionSynchronizationUtils.invokeAfterCompletion(
        callbacks, TransactionSynchronization.STATUS_ROLLED_BACK);
  }

  private static void release(Object holder) throws Exception {
    for (String name : List.of("getConnection", "getEntityManager")) {
      Method getter = ClassUtils.getMethodIfAvailable(holder.getClass(), name);
      if (getter != null && getter.invoke(holder) instanceof AutoCloseable resource) {
        try (resource) {
          if (resource instanceof Connection connection && !connection.getAutoCommit()) {
            connection.rollback();
          }
        }
      }
    }
  }

  private interface Action {
    void run() throws Exception;
  }

  private static void attempt(Action action) {
    try {
      action.run();
    } catch (Exception e) {
      LOG.warn("A transaction that a task has left open cannot be ended cleanly", e);
    }
  }
}
