package dev.mesh.task.json;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Warns of a task that is submitted inside a database transaction, once for each kind. Thread-safe.
 */
public final class TransactionWarning {

  private static final System.Logger LOG = System.getLogger(TransactionWarning.class.getName());
  private static final int MAX_KINDS = 1_000;
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  private static volatile BooleanSupplier isInTransaction = () -> false;

  private TransactionWarning() {}

  /** Sets how this JVM finds out whether the calling thread is in a transaction. */
  public static void detectWith(BooleanSupplier detector) {
    isInTransaction = detector;
  }

  public static void check(String kind) {
    if (isInTransaction.getAsBoolean() && WARNED.size() < MAX_KINDS && WARNED.add(kind)) {
      LOG.log(
          System.Logger.Level.WARNING,
          "A task of kind ''{0}'' is submitted inside a transaction. It may run before the commit, and runs after a rollback, too. Enqueue it with the bean MeshOutbox.",
          kind);
    }
  }
}
