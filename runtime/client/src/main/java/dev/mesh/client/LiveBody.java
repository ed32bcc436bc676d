package dev.mesh.client;

import dev.mesh.causes.Causes;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * An endless body whose sender must not fall silent. The JDK's own stream would wait for ever at a
 * frozen peer. Only the time in {@link #read} counts, so the reader may be slow. Read by one
 * thread.
 */
final class LiveBody extends InputStream implements BodySubscriber<InputStream> {
  private final Duration maxSilence;
  private final Runnable onSilence;
  private final Runnable onStale;
  private final Download download = new Download();

  /** Holds at most the one part that was requested, and an empty element for the end. */
  private final BlockingQueue<Optional<ByteBuffer>> parts = new LinkedBlockingQueue<>();

  private volatile Optional<Throwable> failure = Optional.empty();
  private Optional<ByteBuffer> current = Optional.of(ByteBuffer.allocate(0));

  /**
   * @param onSilence runs before a read fails with {@link HttpTimeoutException}
   */
  LiveBody(Duration maxSilence, Runnable onSilence, Runnable onStale) {
    this.maxSilence = maxSilence;
    this.onSilence = onSilence;
    this.onStale = onStale;
  }

  /** Tells the client that the sender is cut off, so that the next request goes elsewhere. */
  void reportStale() {
    onStale.run();
  }

  @Override
  public int read() throws IOException {
    return hasMore() ? current.orElseThrow().get() & 0xff : -1;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    } else if (!hasMore()) {
      return -1;
    }
    int count = Math.min(length, current.orElseThrow().remaining());
    current.orElseThrow().get(target, offset, count);
    return count;
  }

  private boolean hasMore() throws IOException {
    while (current.isPresent() && !current.get().hasRemaining()) {
      current = nextPart();
      download.requestPart();
    }
    if (current.isEmpty() && failure.isPresent()) {
      throw new IOException(Causes.describe(failure.get()), failure.get());
    }
    return current.isPresent();
  }

  private Optional<ByteBuffer> nextPart() throws HttpTimeoutException {
    try {
      return Optional.ofNullable(
              parts.poll(TimeUnit.NANOSECONDS.convert(maxSilence), TimeUnit.NANOSECONDS))
          .orElseThrow(this::silence);
    } catch (InterruptedException e) {
      throw ClientException.interrupted();
    }
  }

  private HttpTimeoutException silence() {
    onSilence.run();
    return new HttpTimeoutException(
        "the peer was silent for %d s".formatted(maxSilence.toSeconds()));
  }

  @Override
  public void close() {
    download.cancel();
  }

  @Override
  public CompletionStage<InputStream> getBody() {
    return CompletableFuture.completedFuture(this);
  }

  @Override
  public void onSubscribe(Flow.Subscription connection) {
    download.begin(connection);
    download.requestPart();
  }

  @Override
  public void onNext(List<ByteBuffer> buffers) {
    ByteBuffer part = ByteBuffer.allocate(buffers.stream().mapToInt(ByteBuffer::remaining).sum());
    buffers.forEach(part::put);
    parts.add(Optional.of(part.flip()));
  }

  @Override
  public void onError(Throwable cause) {
    failure = Optional.of(cause);
    onComplete();
  }

  @Override
  public void onComplete() {
    parts.add(Optional.empty());
  }
}
