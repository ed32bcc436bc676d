package dev.mesh.callbacks;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tries the rules of the callback threads with few threads and without a peer. */
class CallbacksTest {
  private static final int THREADS = 2;
  private static final int BACKLOG = 50;

  private final Callbacks callbacks = new Callbacks(THREADS, BACKLOG);
  private final Facade facade =
      new Facade(callbacks, List.of(Resource.class), service -> false, service -> false);
  private final CompletableFuture<Void> gate = new CompletableFuture<>();
  private final AtomicInteger blocked = new AtomicInteger();

  interface Resource extends AutoCloseable {
    @Override
    void close();
  }

  @AfterEach
  void openGate() {
    gate.complete(null);
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }

  /** Makes a call, attaches a callback, and only then answers the call. */
  private <T> CompletionStage<T> afterAnswer(Supplier<T> callback) {
    CompletableFuture<Void> call = new CompletableFuture<>();
    CompletionStage<T> result = callbacks.relay(call).thenApply(nothing -> callback.get());
    call.complete(null);
    return result;
  }

  private void block(int callbacksToAdd, int threads) {
    for (int i = 0; i < callbacksToAdd; i++) {
      afterAnswer(() -> {
        blocked.incrementAndGet();
        return gate.join();
      });
    }
    await().until(() -> blocked.get() == threads);
  }

  @Test
  void aBlockedCallbackDelaysNoOther() {
    block(1, 1);
    assertEquals("done", join(afterAnswer(() -> "done")));
  }

  @Test
  void aWaitingThreadGetsPastBlockedCallbacks() {
    block(THREADS + 5, THREADS);
    CompletableFuture<String> call = new CompletableFuture<>();
    CompletionStage<String> answer = callbacks.relay(call);
    call.complete("done");
    assertEquals("done", join(answer));
    assertEquals(THREADS, blocked.get());
  }

  @Test
  void nestedWaitsEndWhenAllThreadsAreTaken() {
    List<CompletionStage<Integer>> all =
        IntStream.range(0, 10 * THREADS).mapToObj(i -> afterAnswer(() -> nest(3))).toList();
    all.forEach(it -> assertEquals(3, join(it)));
  }

  /** Waits for a call whose callback does not wait, but makes another call. */
  private int nest(int depth) {
    return depth == 0
        ? 0
        : 1 + join(afterAnswer(() -> afterAnswer(() -> nest(depth - 1))).thenCompose(it -> it));
  }

  @Test
  void aBatchOfAnswersRunsWhileCallbacksBlock() {
    Executor answers = callbacks.forAnswers(Runnable::run);
    for (int i = 0; i < 2 * THREADS; i++) {
      CompletableFuture<Void> call = new CompletableFuture<>();
      callbacks
          .relay(call)
          .thenRun(() -> {
            blocked.incrementAndGet();
            gate.join();
          });
      answers.execute(() -> call.complete(null));
      join(call);
    }
    await().until(() -> blocked.get() == THREADS);
    gate.complete(null);
    await().until(() -> blocked.get() == 2 * THREADS);
  }

  @Test
  void refusesCallsWhileTooManyAnswersWait() {
    block(THREADS + BACKLOG, THREADS);
    CompletionStage<String> refused =
        callbacks.call(() -> {
          throw new AssertionError("the call was made");
        });
    assertInstanceOf(IllegalStateException.class, join(refused.handle((none, why) -> why)));
    gate.complete(null);
    await().until(callbacks::hasRoom);
  }

  @Test
  void aCancellationOrATimeOutReachesTheCall() {
    CompletableFuture<String> cancelled = new CompletableFuture<>();
    callbacks.relay(cancelled).toCompletableFuture().cancel(true);
    assertTrue(cancelled.isCancelled());
    CompletableFuture<String> late = new CompletableFuture<>();
    callbacks.relay(late).toCompletableFuture().completeExceptionally(new TimeoutException());
    assertTrue(late.isCancelled());
  }

  @Test
  void closesAResourceWhoseFutureIsCancelledOnItsWay() {
    block(THREADS, THREADS);
    CompletableFuture<Void> closed = new CompletableFuture<>();
    CompletableFuture<Optional<Resource>> call = new CompletableFuture<>();
    CompletableFuture<?> answer = facade.call(() -> call).toCompletableFuture();
    call.complete(Optional.of(() -> closed.complete(null)));
    assertTrue(answer.cancel(false));
    assertFalse(closed.isDone());
    gate.complete(null);
    join(closed);
  }

  @Test
  void passesFailuresOnUnchanged() {
    RuntimeException failure = new IllegalArgumentException("meant to fail");
    CompletableFuture<String> call = new CompletableFuture<>();
    CompletionStage<Throwable> seen = callbacks.relay(call).handle((none, why) -> why);
    call.completeExceptionally(failure);
    assertSame(failure, join(seen));
    Resource failing =
        () -> {
          throw failure;
        };
    assertSame(failure, assertThrows(RuntimeException.class, facade.wrap(failing)::close));
  }

  @Test
  void aSerialLaneKeepsTheOrder() {
    Lane lane = Lane.serial();
    List<Integer> all = IntStream.range(0, 1000).boxed().toList();
    List<Integer> seen = new CopyOnWriteArrayList<>();
    all.forEach(i -> lane.execute(() -> seen.add(i)));
    await().until(() -> seen.size() == all.size());
    assertEquals(all, seen);
  }
}
