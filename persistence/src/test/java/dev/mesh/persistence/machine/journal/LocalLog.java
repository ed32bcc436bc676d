package dev.mesh.persistence.machine.journal;

import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.ReplicatedLog.Applied;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogException.Reason;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * A log that applies each proposed command at once. {@link #next} queues faults for the next
 * proposals.
 */
public final class LocalLog implements ReplicatedLog, AutoCloseable {
  /** The outcome of a proposal. */
  public enum Fault {
    NONE,
    /** The command is not applied, and the caller learns this. */
    UNAVAILABLE,
    /** The command is applied, but the caller does not learn this. */
    ANSWER_LOST,
    /** The command is not applied, but the caller does not learn this. */
    REQUEST_LOST,
    /** The command is applied twice. */
    TWICE
  }

  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private final StateMachine machine;
  // Used only on the executor above.
  private final Queue<Fault> faults = new ArrayDeque<>();

  LocalLog(StateMachine machine) {
    this.machine = machine;
  }

  public void next(Fault... queued) {
    on(() -> faults.addAll(List.of(queued))).toCompletableFuture().join();
  }

  public boolean hasFaults() {
    return on(() -> !faults.isEmpty()).toCompletableFuture().join();
  }

  @Override
  public CompletionStage<Applied> propose(GroupId group, Bytes command) {
    return on(() -> applyWithFault(command));
  }

  private Applied applyWithFault(Bytes command) {
    Fault fault = faults.isEmpty() ? Fault.NONE : faults.remove();
    if (fault == Fault.UNAVAILABLE) {
      throw new ReplicatedLogException(Reason.UNAVAILABLE, "injected");
    }
    if (fault == Fault.REQUEST_LOST) {
      throw new ReplicatedLogException(Reason.OUTCOME_UNKNOWN, "injected");
    }
    if (fault == Fault.TWICE) {
      apply(command);
    }
    Applied applied = apply(command);
    if (fault == Fault.ANSWER_LOST) {
      throw new ReplicatedLogException(Reason.OUTCOME_UNKNOWN, "injected");
    }
    return applied;
  }

  private Applied apply(Bytes command) {
    long index = machine.appliedIndex() + 1;
    return new Applied(index, machine.apply(index, List.of(command)).get(0));
  }

  @Override
  public CompletionStage<Long> readIndex(GroupId group) {
    return on(machine::appliedIndex);
  }

  @Override
  public CompletionStage<Bytes> query(GroupId group, long atLeast, Bytes query) {
    return on(
            () -> {
              if (atLeast > machine.appliedIndex()) {
                throw new ReplicatedLogException(
                    Reason.UNAVAILABLE, atLeast + " is not applied yet");
              }
              return machine.query(query);
            })
        .thenCompose(UnaryOperator.identity());
  }

  private <T> CompletionStage<T> on(Supplier<T> work) {
    return CompletableFuture.supplyAsync(work, thread);
  }

  @Override
  public void close() {
    thread.shutdown();
  }
}
