package dev.mesh.client;

import dev.mesh.task.usercode.Delays;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A body that must arrive whole by a deadline. The JDK's own time-out ends with the headers. A late
 * body fails with {@link HttpTimeoutException}, and its connection is closed.
 *
 * <p>Nearly every body comes with its headers, and a timer for each would wake a thread each time.
 * So one shared check gives timers only to the bodies that are still open.
 */
final class BodyDeadline implements BodySubscriber<byte[]> {
  private static final long CHECK_MILLIS = 100;
  private static final Set<BodyDeadline> UNTIMED = ConcurrentHashMap.newKeySet();
  private static final AtomicBoolean IS_CHECK_DUE = new AtomicBoolean();

  private final long deadlineNanos;
  private final BodySubscriber<byte[]> bytes = BodySubscribers.ofByteArray();
  private final Download download = new Download();
  private final CompletableFuture<byte[]> received = bytes.getBody().toCompletableFuture();
  private final CompletableFuture<byte[]> body = new CompletableFuture<>();

  @SuppressWarnings("FutureReturnValueIgnored") // the outcome goes to the body
  BodyDeadline(long deadlineNanos) {
    this.deadlineNanos = deadlineNanos;
    received.whenComplete(this::end);
    if (deadlineNanos - System.nanoTime() <= TimeUnit.MILLISECONDS.toNanos(CHECK_MILLIS)) {
      startTimer();
      return;
    }
    UNTIMED.add(this);
    if (!IS_CHECK_DUE.getAndSet(true)) {
      Delays.run(CHECK_MILLIS, BodyDeadline::startTimers);
    }
  }

  private static void startTimers() {
    IS_CHECK_DUE.set(false);
    UNTIMED.forEach(BodyDeadline::startTimer);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the outcome goes to the body
  private void startTimer() {
    UNTIMED.remove(this);
    received.orTimeout(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
  }

  private void end(byte[] whole, Throwable failure) {
    UNTIMED.remove(this);
    if (failure == null) {
      body.complete(whole);
    } else if (failure instanceof TimeoutException) {
      body.completeExceptionally(new HttpTimeoutException("the answer has stalled"));
      download.cancel(); // comes last, because later JDKs report the cancel as the failure
    } else {
      body.completeExceptionally(failure);
    }
  }

  @Override
  public CompletionStage<byte[]> getBody() {
    return body;
  }

  @Override
  public void onSubscribe(Flow.Subscription connection) {
    bytes.onSubscribe(connection);
    download.begin(connection);
  }

  @Override
  public void onNext(List<ByteBuffer> part) {
    bytes.onNext(part);
  }

  @Override
  public void onError(Throwable failure) {
    bytes.onError(failure);
  }

  @Override
  public void onComplete() {
    bytes.onComplete();
  }
}
