package dev.mesh.http.wire;

import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Outlet;
import dev.mesh.http.body.Response;
import dev.mesh.persistence.Errors;
import dev.mesh.wire.JsonFields;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Writes a streamed response to its connection. Pieces from any thread gather in a list, and the
 * event loop sends all that have gathered as one chunk. Unsent pieces count against the server's
 * memory for requests.
 *
 * <p>nginx stops sending a request's body when it gets the head of the response. So the head waits
 * for the end of a body of known length, unless the sender pauses or the pieces need the room.
 */
final class StreamedBody implements Outlet {
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(10);

  /** A client that sends nothing for so long may be waiting for an answer. */
  private static final Duration SENDER_PAUSE = Duration.ofSeconds(2);

  private static final Duration QUIET = Duration.ofSeconds(1);

  private static final byte[] EMPTY = {};

  private final Exchange exchange;
  private final Connection connection;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  private volatile Optional<byte[]> keepAlive = Optional.empty();
  private volatile Function<Problem, byte[]> failureFormat = it -> JsonFields.compact(it.json());

  private volatile boolean breaksOnFailure;
  private volatile Runnable cutOffAction = () -> {};

  /** When the client last took or sent bytes. Used only on the event loop. */
  private long progressNanos = System.nanoTime();

  /** The head until it is sent. Changed only on the event loop. */
  private volatile Optional<HttpResponse> unsentHead = Optional.empty();

  // Guarded by this object.
  private List<byte[]> gathered = new ArrayList<>();
  private long unsentBytes;
  private boolean hasEnded;
  private CompletableFuture<Void> waiter = CompletableFuture.completedFuture(null);
  private long awaitedBytes;

  StreamedBody(Exchange exchange, Connection connection) {
    this.exchange = exchange;
    this.connection = connection;
  }

  void start(HttpResponse head, Response.Producer producer, boolean awaitsRequest) {
    unsentHead = Optional.of(head);
    if (awaitsRequest) {
      watchSender();
    } else {
      sendHead();
    }
    try {
      Errors.run(() -> producer.start(this));
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  private void watchSender() {
    if (connection.decoder.isPaused()) {
      noteProgress();
    }
    if (System.nanoTime() - progressNanos > SENDER_PAUSE.toNanos()) {
      sendHead();
    } else {
      connection.after(Duration.ZERO, this::watchSender);
    }
  }

  /** Sends the head and the gathered pieces, unless the head has left. Event loop only. */
  void sendHead() {
    unsentHead.ifPresent(head -> {
      unsentHead = Optional.empty();
      var _ = connection.channel.writeAndFlush(head);
      connection.after(KEEP_ALIVE, this::tick);
      flush();
    });
  }

  private void sendHeadSoon() {
    if (unsentHead.isPresent() && !exchange.eventLoop().isShutdown()) {
      exchange.eventLoop().execute(this::sendHead);
    }
  }

  @Override
  public void write(byte[] piece) {
    Optional<Problem> objection = exchange.objection();
    if (objection.isPresent()) {
      fail(objection.get());
    } else if (!gather(piece)) {
      fail(Reservation.exhausted());
    }
  }

  /** Returns false if there is no memory for the piece. */
  private synchronized boolean gather(byte[] piece) {
    if (hasEnded || piece.length == 0) {
      return true;
    }
    boolean mayRefuse = unsentBytes + piece.length > Exchange.SMALL_BYTES;
    if (!exchange.memory().addResponse(piece.length, mayRefuse)) {
      // The client is not to blame for pieces that it could not take yet.
      if (unsentHead.isEmpty() || !exchange.memory().addResponse(piece.length, false)) {
        return false;
      }
      sendHeadSoon();
    }
    unsentBytes += piece.length;
    gathered.add(piece);
    if (gathered.size() == 1 && !exchange.eventLoop().isShutdown()) {
      exchange.eventLoop().execute(this::flush);
    }
    return true;
  }

  private synchronized byte[][] takeGathered() {
    byte[][] pieces = gathered.toArray(byte[][]::new);
    gathered = new ArrayList<>();
    return pieces;
  }

  private void flush() {
    if (unsentHead.isPresent()) {
      return;
    }
    var chunk = new DefaultHttpContent(Unpooled.wrappedBuffer(takeGathered()));
    int size = chunk.content().readableBytes();
    if (size > 0) {
      connection.channel.writeAndFlush(chunk).addListener(it -> onWritten(it.isSuccess(), size));
    }
  }

  private void onWritten(boolean isSuccess, int size) {
    if (!isSuccess) {
      connection.close();
      return;
    }
    noteProgress();
    exchange.memory().release(size);
    countSent(size).ifPresent(it -> it.complete(null));
  }

  /** Returns the waiter if it may go on. */
  private synchronized Optional<CompletableFuture<Void>> countSent(int size) {
    unsentBytes -= size;
    return Optional.of(waiter).filter(it -> unsentBytes <= awaitedBytes);
  }

  @Override
  public synchronized CompletionStage<Void> drained(long maxUnsentBytes) {
    if (hasEnded || unsentBytes <= maxUnsentBytes) {
      return CompletableFuture.completedFuture(null);
    }
    sendHeadSoon();
    awaitedBytes = maxUnsentBytes;
    waiter = new CompletableFuture<>();
    return waiter;
  }

  @Override
  public void keepAliveWith(byte[] piece) {
    keepAlive = Optional.of(piece);
  }

  @Override
  public void whileCutOff(Runnable action) {
    cutOffAction = action;
  }

  void onCutOff() {
    if (isQuiet()) {
      cutOffAction.run();
    }
  }

  private synchronized boolean isQuiet() {
    return unsentBytes == 0 && System.nanoTime() - progressNanos >= QUIET.toNanos();
  }

  @Override
  public void reportFailureAs(Function<Problem, byte[]> format) {
    failureFormat = format;
  }

  @Override
  public void breakOnFailure() {
    breaksOnFailure = true;
  }

  @Override
  public void end() {
    if (markEnded()) {
      connection.run(() -> sendLast(EMPTY));
    }
  }

  @Override
  public void fail(Throwable failure) {
    if (markEnded()) {
      byte[] last = failureFormat.apply(JsonResponses.reported(failure));
      connection.run(breaksOnFailure ? connection::close : () -> sendLast(last));
    }
  }

  @Override
  public CompletionStage<Void> ended() {
    return ended;
  }

  /** Returns whether this call has ended the body. */
  private boolean markEnded() {
    CompletableFuture<Void> waiting;
    synchronized (this) {
      if (hasEnded) {
        return false;
      }
      hasEnded = true;
      waiting = waiter;
    }
    ended.complete(null);
    waiting.complete(null);
    return true;
  }

  private void sendLast(byte[] last) {
    sendHead();
    flush();
    exchange.dropBody();
    exchange.sendLast(new DefaultLastHttpContent(Unpooled.wrappedBuffer(last)));
  }

  void noteProgress() {
    progressNanos = System.nanoTime();
  }

  private void tick() {
    if (System.nanoTime() - progressNanos > connection.service.limits().idleTimeout().toNanos()) {
      connection.close();
    } else {
      connection.after(KEEP_ALIVE, this::tick);
      keepAlive.ifPresent(this::write);
    }
  }

  /** Finds out whether the client has gone: in that case, the second of two writes fails. */
  void probe() {
    keepAlive.ifPresent(this::write);
    connection.after(Duration.ZERO, this::tick);
  }

  void onClosed() {
    markEnded();
  }
}
