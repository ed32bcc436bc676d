package dev.mesh.callbacks;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Completes the futures of the API on callback threads, where the application may block.
 * Thread-safe.
 *
 * <p>Up to {@value #THREADS} futures complete at once, and further answers wait in their order.
 * That alone would end in a deadlock when all these callbacks wait for calls of their own. So two
 * kinds of answers get past the queue, on up to {@value #SPARE_THREADS} spare threads: those for
 * which a thread waits in {@code join} or {@code get}, and, one at a time, those to the calls of a
 * callback that still runs.
 */
public final class Callbacks {
  public static final int THREADS = 256;
  static final int SPARE_THREADS = 1024;
  private static final int MAX_BACKLOG = 100_000;

  /** Serves all peers of this JVM. */
  public static final Callbacks SHARED = new Callbacks(THREADS, MAX_BACKLOG);

  /** Tells of lost locks, ended sessions and Pekko's leases, which must not wait behind answers. */
  public static final Lane LEASES = new Lane(THREADS);

  /** What a thread works for, or null. The callbacks of the thread's calls inherit the value. */
  public static final ThreadLocal<Object> CONTEXT = new ThreadLocal<>();

  private final Lane lane;
  private final Lane spareThreads = new Lane(SPARE_THREADS);
  private final int maxBacklog;

  Callbacks(int threads, int maxBacklog) {
    this.lane = new Lane(threads);
    this.maxBacklog = maxBacklog;
  }

  /**
   * Makes a call for the application, and returns the application's stage. While too many answers
   * wait for a thread, the call is not made, and the stage fails with {@link
   * IllegalStateException}.
   */
  public <T> CompletionStage<T> call(Supplier<CompletionStage<T>> call) {
    return relay(hasRoom() ? call.get() : refusal());
  }

  boolean hasRoom() {
    return lane.backlog() < maxBacklog;
  }

  <T> CompletionStage<T> refusal() {
    return CompletableFuture.failedStage(
        new IllegalStateException(
            "the call was not made, because %d answers wait for the application's blocked callbacks; make fewer calls at once"
                .formatted(maxBacklog)));
  }

  /** Returns the application's stage for a call that is under way. */
  public <T> CompletionStage<T> relay(CompletionStage<T> call) {
    return call instanceof CallbackFuture ? call : relay(call, value -> value, value -> {});
  }

  /**
   * @param convert makes the application's value; runs on the mesh's thread
   * @param discard gets a converted value that the application no longer wants
   */
  <T> CompletionStage<T> relay(
      CompletionStage<T> call, UnaryOperator<T> convert, Consumer<? super T> discard) {
    CompletableFuture<T> future = call.toCompletableFuture();
    CallbackFuture<T> answer = new CallbackFuture<>(lane, spareThreads, future, discard);
    boolean isDone = future.isDone();
    call.handle((value, failure) -> {
      if (isDone) {
        answer.completeNow(convert.apply(value), failure); // no callback is attached yet
      } else {
        answer.completeLater(convert.apply(value), failure);
      }
      return null;
    });
    return answer;
  }

  /**
   * Returns an executor for the mesh's code that answers a batch of calls, and never blocks. The
   * code's thread goes on with the callbacks, which saves a change of threads.
   *
   * @param fallback runs the code while no callback thread can
   */
  public Executor forAnswers(Executor fallback) {
    return answers -> {
      if (!lane.tryRunFirst(answers)) {
        fallback.execute(answers);
      }
    };
  }

  /** Runs the application's code on a callback thread, and returns its result. */
  public <T> CompletionStage<T> supply(Supplier<T> code) {
    if (!hasRoom()) {
      return refusal();
    }
    CallbackFuture<T> start =
        new CallbackFuture<>(
            lane, spareThreads, CompletableFuture.completedFuture(null), value -> {});
    CompletionStage<T> result = start.thenApply(nothing -> code.get());
    start.completeLater(null, null);
    return result;
  }
}
