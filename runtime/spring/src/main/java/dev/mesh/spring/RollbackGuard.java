package dev.mesh.spring;

import dev.mesh.task.DurableSteps;
import dev.mesh.task.replay.HandlerRun;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches one handler for a transaction around its steps. The mesh stores a step when it returns,
 * so a later rollback takes away the writes of a step that never runs again. Thread-safe.
 */
final class RollbackGuard {
  private static final Logger LOG = LoggerFactory.getLogger(RollbackGuard.class);

  private final Method handler;
  private final boolean isOn;
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  RollbackGuard(Method handler, boolean isOn) {
    this.handler = handler;
    this.isOn = isOn;
  }

  /** Keeps the handler of a typed kind from a step that a rollback could undo. */
  static Optional<String> obstacleToStep() {
    return Optional.of(
            "inside a transaction, whose rollback would undo a step that is stored as done; move the transaction into the step")
        .filter(any -> Transactions.isOpen());
  }

  /** Warns at the start. A handler that takes a {@code TaskContext} may well have no steps. */
  void checkDeclaration(Class<?> beanType) {
    if (isOn
        && List.of(handler.getParameterTypes()).contains(DurableSteps.class)
        && Transactions.isDeclared(handler, beanType)) {
      warnOnce();
    }
  }

  /**
   * Fails the run's task if a transaction is rolled back that one of its finished steps has used.
   */
  void watch(HandlerRun run) {
    AtomicBoolean hasFailed = new AtomicBoolean();
    run.aroundEachStep((step, work) -> {
      if (!isOn || !Transactions.isOpen()) {
        return work.call();
      }
      warnOnce();
      byte[] result;
      boolean hasUsedIt;
      try (TransactionUse use = new TransactionUse()) {
        result = work.call();
        hasUsedIt = use.isPossible();
      }
      if (hasUsedIt) {
        Transactions.onRollback(() -> {
          if (!hasFailed.getAndSet(true)) {
            fail(run, step);
          }
        });
      }
      return result;
    });
  }

  private static void fail(HandlerRun run, String step) {
    String why =
        "the step '%s' is stored as done, but the transaction around it was rolled back, as it is at a failure or a wait of a @Transactional handler; move the transaction into the step, and submit a new task, because a retry skips the step; if the steps only read, set failOnRollback = false in @MeshHandler"
            .formatted(step);
    LOG.error("Task {}: {}", run.id(), why); // a stopped run can no longer fail its task
    run.failForGood(why);
  }

  private void warnOnce() {
    if (!hasWarned.getAndSet(true)) {
      LOG.warn(
          "The handler {} has a transaction around its steps. A wait or a failure rolls back the writes of steps that stay stored as done, and the task then fails. Put @Transactional on the methods that the steps call.",
          handler);
    }
  }
}
