package dev.mesh.task.service;

import dev.mesh.clock.MeshClock;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.transfer.RunRoom;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Moves the large values of one run between this peer and the ledgers. Blocks; thread-safe. */
final class RunValues implements RunRoom.Host {
  /** A value above this size takes so long that its run lends its slot. */
  private static final int SLOW_BYTES = 4 * LargeValue.PIECE_BYTES;

  private static final long PATIENCE_MILLIS = 60_000;
  private static final long PAUSE_MILLIS = 1_000;

  private final Execution run;
  private final String kind;
  private final Executions executions;

  RunValues(Execution run, String kind, Executions executions) {
    this.run = run;
    this.kind = kind;
    this.executions = executions;
  }

  Bytes read(LargeValue value) throws InterruptedException {
    return move(value.length(), () -> executions.calls().resolve(run.id(), value.reference()));
  }

  LargeValue store(Bytes content) throws InterruptedException {
    LargeValue value = LargeValue.of(content);
    return move(
        content.length(),
        () ->
            executions
                .calls()
                .storeValue(run.id(), kind, value, index -> value.piece(content, index).data()));
  }

  private <T> T move(int bytes, Supplier<CompletionStage<T>> transfer) throws InterruptedException {
    if (bytes > SLOW_BYTES) {
      executions.lendSlot(run, false);
    }
    long endMillis = MeshClock.monotonicMillis() + PATIENCE_MILLIS;
    while (true) {
      run.checkWanted();
      try {
        return Stages.await(transfer.get());
      } catch (TasksException e) {
        boolean isFull = e.code() == Code.TOO_MUCH;
        // Like a step, a value waits for a majority for as long as the run is wanted.
        if (isFull ? MeshClock.monotonicMillis() > endMillis : !e.isTemporary()) {
          throw e;
        }
        Thread.sleep(PAUSE_MILLIS);
      }
    }
  }

  @Override
  public boolean awaitsTask() {
    return run.awaitedTask().isPresent();
  }

  @Override
  public void progress(String note) {
    run.progress(note);
  }

  @Override
  public void waitsForRoom() {
    executions.lendSlot(run, true);
  }

  @Override
  public void hasResult() {
    run.recordResult();
  }
}
