package dev.mesh.spring;

import java.lang.System.Logger.Level;
import javax.sql.DataSource;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * Reports tasks that are enqueued on the connection of a transaction that has ended. Only a pool's
 * auto-commit stores such a row. Thread-safe.
 *
 * <p>Spring does not say that a transaction has ended. In an {@code afterCommit} callback, and in a
 * method that joins the ended transaction, the thread looks the same as in a new transaction. Only
 * the callbacks that follow tell these apart, too late for a refusal.
 */
final class LateTasks {

  static final String REMEDY =
      "enqueue the task in a method with REQUIRES_NEW, or in a listener of the phase BEFORE_COMMIT";

  private static final System.Logger LOG = System.getLogger(LateTasks.class.getName());

  /** The auto-commit setting to which a connection returns after its transaction. */
  enum AutoCommit {
    ON,
    OFF,
    UNKNOWN
  }

  private final DataSource database;
  private final FirstTimes warnedKinds = new FirstTimes();

  LateTasks(DataSource database) {
    this.database = database;
  }

  /** Returns whether the thread is in a callback that follows the end of any transaction. */
  static boolean isInCallback() {
    if (TransactionSynchronizationManager.isActualTransactionActive() && !looksOpen()) {
      return true; // also in a TransactionExecutionListener
    }
    String caller = TransactionSynchronizationUtils.class.getName();
    return StackWalker.getInstance()
        .walk(frames ->
            frames.anyMatch(it ->
                it.getClassName().equals(caller) && it.getMethodName().startsWith("invokeAfter")));
  }

  /** Refuses a callback's task if it is certain that nothing would commit its row. */
  void refuseIfLost(String id, AutoCommit autoCommit) {
    if (autoCommit == AutoCommit.OFF && !looksOpen() && hasOneManager()) {
      throw new IllegalTransactionStateException(
          "task '%s' is enqueued after the end of its transaction, and the pool has auto-commit off; %s"
              .formatted(id, REMEDY));
    }
  }

  /** Warns of a callback's task, unless its transaction turns out to be a new one. */
  void warnIfLate(String id, String kind, AutoCommit autoCommit) {
    Runnable warning = () -> warn(id, kind, autoCommit);
    if (looksOpen()) {
      TransactionSynchronizationManager.registerSynchronization(new Watch(warning));
    } else {
      warning.run();
    }
  }

  private void warn(String id, String kind, AutoCommit autoCommit) {
    if (autoCommit != AutoCommit.ON) {
      LOG.log(
          Level.WARNING,
          "task {0} of kind {1} is enqueued after the end of a transaction, and is lost unless auto-commit or a transaction that is still open stores it; {2}",
          id,
          kind,
          REMEDY);
    } else if (warnedKinds.isFirst(kind)) {
      LOG.log(
          Level.WARNING,
          "task {0} of kind {1} is enqueued after the end of a transaction, where auto-commit stores it even if its method fails or its entities are not saved; {2}",
          id,
          kind,
          REMEDY);
    }
  }

  /** Runs a warning unless a transaction really ends after the enqueue. */
  private final class Watch implements TransactionSynchronization {
    private final Runnable warning;
    private boolean isCommitted;

    Watch(Runnable warning) {
      this.warning = warning;
    }

    @Override
    public void afterCommit() {
      isCommitted = true;
    }

    @Override
    public void afterCompletion(int status) {
      // A method that has joined an ended transaction gets STATUS_UNKNOWN.
      boolean endsNow = status == STATUS_COMMITTED ? isCommitted : status == STATUS_ROLLED_BACK;
      if (!endsNow || !hasOneManager()) {
        warning.run();
      }
    }
  }

  private static boolean looksOpen() {
    return TransactionSynchronizationManager.isActualTransactionActive()
        && TransactionSynchronizationManager.isSynchronizationActive();
  }

  /** With the resource of a second manager, it is unknown whose transaction a callback follows. */
  private boolean hasOneManager() {
    Object own = TransactionSynchronizationManager.getResource(database);
    return TransactionSynchronizationManager.getResourceMap().values().stream()
        .allMatch(it -> it.equals(own) || isSessionOfOrm(it));
  }

  /** Decides by name, because an application need not have spring-orm. */
  private static boolean isSessionOfOrm(Object resource) {
    return resource.getClass().getName().startsWith("org.springframework.orm.");
  }
}
