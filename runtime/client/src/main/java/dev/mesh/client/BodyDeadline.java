package dev.mesh.client;

import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A body that must arrive whole by a deadline. The JDK's own time-out ends with the headers. A late
 * body fails with {@link HttpTimeoutException}, and its connection is closed.
 */
final class BodyDeadline implements BodySubscriber<byte[]> {
  private final BodySubscriber<byte[]> bytes = BodySubscribers.ofByteArray();
  private final Download download = new Download();
  private final CompletableFuture<byte[]> body = new CompletableFuture<>();

  @SuppressWarnings("FutureReturnValueIgnored") // the outcome goes to the body
  BodyDeadline(long leftNanos) {
    bytes
        .getBody()
        .toCompletableFuture()
        .orTimeout(leftNanos, TimeUnit.NANOSECONDS)
        .whenComplete(this::end);
  }

  private void end(byte[] whole, Throwable failure) {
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
