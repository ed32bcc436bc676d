package dev.mesh.task.calls;

import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.values.Budget;
import dev.mesh.task.values.Budget.Line;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Moves large values between this peer and the ledgers. In each direction, {@value #VALUES} values
 * move at a time, with {@value #PIECES} pieces each. A value that waits to be read takes no heap.
 * Thread-safe.
 */
final class Transfers {
  private static final int VALUES = 2;
  private static final int PIECES = 2;

  /** How long a leader may hold a piece back in favour of small tasks. */
  private static final Duration PACING = Duration.ofSeconds(20);

  /** Hashes and copies, which would hold up the event loop or the answers to other calls. */
  static final Executor THREADS = newThreads();

  private final LedgerClient ledgers;
  private final Budget uploads = new Budget(VALUES, THREADS);
  private final Budget downloads = new Budget(VALUES, THREADS);

  Transfers(LedgerClient ledgers) {
    this.ledgers = ledgers;
  }

  private static Executor newThreads() {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            VALUES,
            VALUES,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(),
            work -> {
              Thread thread = new Thread(work, "mesh-values");
              thread.setDaemon(true);
              return thread;
            });
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /** Stores a value. An empty {@code kind} stands for that of the stored task. */
  CompletionStage<LargeValue> store(String id, String kind, Bytes content) {
    return upload(
        id,
        kind,
        content.length(),
        known -> {
          LargeValue value = LargeValue.of(content);
          return put(id, known, value, index -> value.piece(content, index).data());
        });
  }

  CompletionStage<LargeValue> store(
      String id, String kind, LargeValue value, IntFunction<Bytes> pieceAt) {
    return upload(id, kind, value.length(), known -> put(id, known, value, pieceAt));
  }

  private CompletionStage<LargeValue> upload(
      String id, String kind, int length, Function<String, CompletionStage<LargeValue>> putAs) {
    Task.checkId(id);
    if (length == 0 || length > LargeValue.MAX_BYTES) {
      return CompletableFuture.failedStage(
          new TasksException(
              length == 0 ? Code.INVALID : Code.TOO_LARGE,
              "a value of task '%s' has %d bytes; give it 1 to %d"
                  .formatted(id, length, LargeValue.MAX_BYTES)));
    }
    return ledgers
        .needing(Behaviour.LARGE_VALUES, "large values", () -> kindOf(id, kind))
        .thenCompose(known -> inTurn(uploads, id, 1, () -> putAs.apply(known)));
  }

  /**
   * Runs work for a value of a task within a budget. If the work must wait, the ledger is asked
   * whether it has the task, which decides the line.
   */
  <T> CompletionStage<T> inTurn(
      Budget budget, String id, long weight, Supplier<CompletionStage<T>> work) {
    return budget.hasRoom(weight)
        ? budget.run(weight, work)
        : ledgers
            .glance(id)
            .handle((task, failure) -> failure == null ? Line.ACCEPTED_TASKS : Line.GENERAL)
            .thenCompose(line -> budget.run(line, weight, work));
  }

  private CompletionStage<String> kindOf(String id, String given) {
    return given.isEmpty()
        ? ledgers.find(id).thenApply(task -> task.record().content().readKind())
        : CompletableFuture.completedStage(Task.checkKind(given));
  }

  private CompletionStage<LargeValue> put(
      String id, String kind, LargeValue value, IntFunction<Bytes> pieceAt) {
    return eachPiece(
            value,
            index -> {
              LargeValue.Piece piece = new LargeValue.Piece(value, index, pieceAt.apply(index));
              return ledgers.call(
                  ledgers.ledgerOf(id),
                  number -> new ContentCall.PutPiece(number, id, kind, piece),
                  PACING);
            })
        .thenApply(all -> value);
  }

  CompletionStage<Bytes> readPiece(String id, LargeValue value, int index) {
    int ledger = ledgers.ledgerOf(Task.checkId(id));
    return ledgers
        .needing(
            Behaviour.LARGE_VALUES,
            "large values",
            () ->
                ledgers.call(
                    ledger, number -> new ContentCall.GetPiece(number, value, index), PACING))
        .thenApply(answer -> ((Answer.Value) answer).bytes());
  }

  CompletionStage<Bytes> read(String id, LargeValue value) {
    return downloads.run(
        1,
        () -> {
          byte[] whole = new byte[value.length()];
          return eachPiece(
                  value,
                  index ->
                      readPiece(id, value, index)
                          .thenAcceptAsync(
                              piece ->
                                  piece.copyTo(
                                      ByteBuffer.wrap(whole)
                                          .position(index * LargeValue.PIECE_BYTES)),
                              THREADS))
              .thenApply(all -> Bytes.wrap(whole));
        });
  }

  private static CompletionStage<?> eachPiece(
      LargeValue value, IntFunction<CompletionStage<?>> move) {
    return Stages.each(
        IntStream.range(0, PIECES).boxed().toList(),
        first -> moveFrom(first, value.pieces(), move));
  }

  private static CompletionStage<Void> moveFrom(
      int index, int end, IntFunction<CompletionStage<?>> move) {
    return index >= end
        ? CompletableFuture.completedStage(null)
        : move.apply(index).thenComposeAsync(moved -> moveFrom(index + PIECES, end, move), THREADS);
  }
}
