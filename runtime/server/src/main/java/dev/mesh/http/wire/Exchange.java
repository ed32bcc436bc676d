package dev.mesh.http.wire;

import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.body.ServerSentEvents;
import dev.mesh.persistence.Errors;
import dev.mesh.protocols.Bytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;

/**
 * One request and its response. The handler gets the exchange as soon as the headers have arrived,
 * and the body is read only if the handler asks for it. A response may begin before the body has
 * ended; the rest of the body is then read and dropped, so that the client can finish sending and
 * read the response.
 *
 * <p>The public methods are thread-safe, unless they say otherwise. The state is used only on the
 * connection's event loop.
 */
public final class Exchange {
  /** Responses up to this size are sent even if the server's memory for requests is used up. */
  static final int SMALL_BYTES = 4 * 1024;

  /** A client that takes a response more slowly than this, in bytes per second, is cut off. */
  private static final int SLOWEST_RATE = 10_000;

  /** Receives a body piece by piece, on the event loop. */
  public interface BodyReader {
    void onPiece(byte[] piece);

    void onEnd();
  }

  private final Connection connection;
  private final HttpRequest head;
  private final Reservation memory;
  private final CompletableFuture<Void> abandoned = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  private volatile Supplier<Optional<Problem>> objection = Optional::empty;

  private volatile Optional<Supplier<Response>> earlyAnswer = Optional.empty();

  private volatile Consumer<Throwable> failureListener = failure -> {};

  private volatile boolean isForAnyOrigin;
  private volatile boolean isLongPoll;

  private BodyReader reader; // null while the body is not wanted
  private StreamedBody stream; // null unless the response is streamed
  private boolean isRead;
  private boolean hasResponse;
  private boolean isSent;
  private boolean wasCutOff;

  /** Whether the client waits for {@code 100 Continue} before it sends the body. */
  private boolean awaitsContinue;

  Exchange(Connection connection, HttpRequest head) {
    this.connection = connection;
    this.head = head;
    this.memory = new Reservation(connection.service.memory());
  }

  // ---- the request

  public String method() {
    return head.method().name();
  }

  /** Returns the path and query as they were sent, one character for each byte. */
  public String target() {
    return head.uri();
  }

  public Optional<String> header(String name) {
    return Optional.ofNullable(head.headers().get(name));
  }

  public List<String> headers(String name) {
    return head.headers().getAll(name);
  }

  /** Returns the IP address of the client, or of its proxy. */
  public String clientAddress() {
    return connection.clientAddress;
  }

  public Optional<SSLSession> tls() {
    return Optional.ofNullable(connection.channel.pipeline().get(SslHandler.class))
        .map(handler -> handler.engine().getSession());
  }

  /** Returns the connection's event loop. Tasks on it must not block. */
  public ScheduledExecutorService eventLoop() {
    return connection.channel.eventLoop();
  }

  /** Returns the memory that this exchange holds until it ends. */
  public Reservation memory() {
    return memory;
  }

  /** Returns a stage that completes if the client leaves, or the exchange fails, unanswered. */
  public CompletionStage<Void> abandoned() {
    return abandoned;
  }

  /** Returns a stage that completes when the response is sent, or the connection has closed. */
  public CompletionStage<Void> ended() {
    return ended;
  }

  /** Reads the whole body. If the body is too large or too slow, the exchange fails instead. */
  public CompletionStage<byte[]> readBody() {
    WholeBody body = new WholeBody(this, connection);
    connection.run(() -> body.start(isRead ? 0 : HttpUtil.getContentLength(head, -1L)));
    return body.bytes();
  }

  /** Passes the body to {@code next}; also goes on after {@link #pauseBody}. Event loop only. */
  public void readBody(BodyReader next) {
    if (isRead) {
      next.onEnd();
    } else if (!isSent) {
      reader = next;
      sendContinue();
      connection.decoder.resume();
    }
  }

  /** Returns the length of the body; empty if the body is chunked. */
  public Optional<Long> bodyLength() {
    return HttpUtil.isTransferEncodingChunked(head)
        ? Optional.empty()
        : Optional.of(HttpUtil.getContentLength(head, 0L));
  }

  /** Reads a body beyond the usual limit. The caller has found room for {@code maxBytes}. */
  public CompletionStage<Bytes> readLargeBody(int maxBytes, Problem tooLarge) {
    return LargeBody.read(this, connection, maxBytes, tooLarge);
  }

  /** Stops reading the body for now, which slows the client down. Event loop only. */
  public void pauseBody() {
    if (reader != null) {
      connection.decoder.pause();
    }
  }

  /** Ends the exchange with an error: as its response, or as the last piece of its stream. */
  public void fail(Throwable failure) {
    connection.run(() -> {
      if (stream != null) {
        stream.fail(failure);
      } else if (!hasResponse) {
        failureListener.accept(failure);
        respond(answerTo(failure));
        abandoned.complete(null);
      }
    });
  }

  private Response answerTo(Throwable failure) {
    Optional<Integer> pause = Problem.of(failure).retryAfterSeconds();
    if (pause.isEmpty() || !connection.service.isEventSource().test(this)) {
      return JsonResponses.problem(failure);
    }
    allowAnyOrigin(); // no route may have seen the request, and this answer reveals nothing
    return ServerSentEvents.reconnectAfter(Duration.ofSeconds(pause.get()));
  }

  /** Sets the listener for a failure that takes the place of the response. */
  public void onFailure(Consumer<Throwable> listener) {
    failureListener = listener;
  }

  /** Lets web pages of any origin read the response, even if it is an error. */
  public void allowAnyOrigin() {
    isForAnyOrigin = true;
  }

  /** Sets a check that runs before each piece of a streamed response; a problem ends the stream. */
  public void checkBeforeEachPiece(Supplier<Optional<Problem>> check) {
    objection = check;
  }

  /** Says how long the handler may wait for a change. A peer that is cut off ends such a wait. */
  public void waitsFor(Duration wait) {
    isLongPoll = !wait.isZero();
  }

  /** Sets the response for the case that the peer stops, or is cut off, during a wait. */
  public void answerOnStop(Supplier<Response> response) {
    earlyAnswer = Optional.of(response);
  }

  Optional<Problem> objection() {
    return objection.get();
  }

  /**
   * Ends the exchange because the server stops. A stream just breaks off, so that it is resumed.
   */
  void interrupt(Problem problem) {
    if (stream == null) {
      earlyAnswer.ifPresentOrElse(it -> respond(it.get()), () -> fail(problem));
    } else if (!isSent) {
      connection.close();
    }
  }

  /**
   * Runs once a second while the peer is cut off. A long poll ends at the second call, so that its
   * handler has time to refuse it, or to answer from the peer's own copy.
   */
  void onCutOff() {
    if (stream != null) {
      stream.onCutOff();
    } else if (isLongPoll && isRead && !hasResponse) {
      if (wasCutOff) {
        interrupt(Problem.cutOff());
      }
      wasCutOff = true;
    }
  }

  void begin(Optional<Problem> refusal) {
    Optional<Problem> fault = Heads.fault(head);
    if (fault.isPresent()) {
      failAndClose(fault.get());
      return;
    }
    isRead = !HttpUtil.isTransferEncodingChunked(head) && HttpUtil.getContentLength(head, 0L) == 0;
    awaitsContinue = !isRead && HttpUtil.is100ContinueExpected(head);
    if (!HttpUtil.isKeepAlive(head)) {
      connection.closeWhenIdle();
    }
    awaitResponse();
    try {
      if (refusal.isPresent() && !connection.service.isProbe().test(this)) {
        fail(refusal.get());
      } else {
        callHandler();
      }
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  private void callHandler() {
    Errors.contain(() -> connection.service.handler().apply(this))
        .whenComplete((response, failure) -> {
          if (failure == null) {
            connection.run(() -> respond(response));
          } else {
            fail(failure);
          }
        });
  }

  /** Starts the time that the handler has for its response. */
  void awaitResponse() {
    connection.after(connection.service.limits().answerTimeout(), this::timeOut);
  }

  private void timeOut() {
    fail(
        Problem.outcomeUnknown(
            "this peer found no answer in time; the request may still take effect: ask another peer"));
  }

  void failAndClose(Problem problem) {
    connection.closeWhenIdle();
    fail(problem);
  }

  boolean hasResponse() {
    return hasResponse;
  }

  private void sendContinue() {
    if (awaitsContinue) {
      awaitsContinue = false;
      var _ =
          connection.channel.writeAndFlush(
              new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
    }
  }

  void receive(HttpContent piece) {
    if (isRead) {
      return; // Netty marks the end of an empty body, too
    } else if (piece.decoderResult().isFailure()) {
      failAndClose(Heads.fault(piece.decoderResult().cause()));
      return;
    }
    if (stream != null) {
      stream.noteProgress();
    }
    if (reader != null && piece.content().isReadable()) {
      reader.onPiece(ByteBufUtil.getBytes(piece.content()));
    }
    if (piece instanceof LastHttpContent) {
      isRead = true;
      connection.decoder.pause();
      BodyReader last = reader;
      reader = null;
      if (stream != null) {
        stream.sendHead();
      }
      if (isSent) {
        connection.next();
      } else if (last != null) {
        last.onEnd();
      }
    }
  }

  // ---- the response

  private void respond(Response response) {
    if (hasResponse) {
      return;
    }
    boolean isHead = head.method().equals(HttpMethod.HEAD);
    int size = isHead ? 0 : response.body().length();
    if (response.producer().isPresent() && !isHead) {
      stream(response);
    } else if (size <= SMALL_BYTES || memory.addResponse(size, isRepeatable())) {
      send(response, size);
    } else {
      fail(Reservation.exhausted());
    }
  }

  private boolean isRepeatable() {
    return head.method().equals(HttpMethod.GET);
  }

  private void send(Response response, int size) {
    if (awaitsContinue) {
      connection.closeWhenIdle(); // the client may or may not send the body
    }
    HttpHeaders headers = beginResponse(response);
    if (response.producer().isEmpty() && response.status() != Response.NOT_MODIFIED) {
      headers.setInt(Heads.CONTENT_LENGTH, response.body().length());
    }
    dropBody();
    connection.closeAfter(
        connection.service.limits().idleTimeout().plusSeconds(size / SLOWEST_RATE));
    sendLast(
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(response.status()),
            size == 0 ? Unpooled.EMPTY_BUFFER : copyOf(response.body()),
            headers,
            EmptyHttpHeaders.INSTANCE));
  }

  /** Copies a body into the kind of buffer that a socket needs. */
  private ByteBuf copyOf(Bytes body) {
    ByteBuf buffer = connection.channel.alloc().ioBuffer(body.length());
    body.copyTo(buffer.internalNioBuffer(0, body.length()));
    return buffer.writerIndex(body.length());
  }

  private void stream(Response response) {
    Quota streams = connection.service.streams();
    if (!streams.tryTake(1)) {
      failAndClose(
          new Problem(
              429,
              "too-much",
              "%d streams are open at this peer; close one, or use another peer"
                  .formatted(streams.total())));
      return;
    }
    var _ = ended.thenRun(() -> streams.release(1));
    boolean isChunked = !head.protocolVersion().equals(HttpVersion.HTTP_1_0);
    if (!isChunked) {
      connection.closeWhenIdle(); // the end of the connection marks the end of the body
    }
    sendContinue();
    HttpHeaders headers = beginResponse(response);
    if (isChunked) {
      headers.set(Heads.TRANSFER_ENCODING, HttpHeaderValues.CHUNKED);
    }
    stream = new StreamedBody(this, connection);
    stream.start(
        new DefaultHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(response.status()), headers),
        response.producer().orElseThrow(),
        !isRead && HttpUtil.isContentLengthSet(head));
  }

  private HttpHeaders beginResponse(Response response) {
    hasResponse = true;
    HttpHeaders headers = Heads.headers(response);
    if (isForAnyOrigin) {
      headers.set("Access-Control-Allow-Origin", "*");
      headers.set("Access-Control-Expose-Headers", "Retry-After");
    }
    if (connection.isLast()) {
      headers.set(Heads.CONNECTION, HttpHeaderValues.CLOSE);
    } else if (!head.protocolVersion().isKeepAliveDefault()) {
      headers.set(Heads.CONNECTION, HttpHeaderValues.KEEP_ALIVE);
    }
    return headers;
  }

  /** Reads on and drops the rest of the body. */
  void dropBody() {
    reader = null;
    if (!isRead) {
      connection.decoder.resume();
    }
  }

  /** Sends the last bytes of the response. */
  void sendLast(LastHttpContent last) {
    connection
        .channel
        .writeAndFlush(last)
        .addListener(written -> {
          if (written.isSuccess()) {
            onSent();
          } else {
            connection.close();
          }
        });
  }

  private void onSent() {
    isSent = true;
    end();
    if (isRead) {
      connection.next();
      return;
    }
    // To close now would reset the connection, and the client could lose the response.
    Duration linger = connection.service.limits().bodyTimeout();
    connection.closeAfter(linger);
    if (connection.isLast() && tls().isEmpty() && connection.channel instanceof DuplexChannel it) {
      var _ = it.shutdownOutput();
    }
  }

  // ---- the end of the connection

  void onEndOfInput() {
    if (!isRead) {
      connection.close();
    } else if (stream != null) {
      stream.probe();
    } else if (!hasResponse) {
      abandoned.complete(null);
    }
  }

  void onClosed() {
    boolean wasAnswered = hasResponse;
    hasResponse = true;
    reader = null;
    if (stream != null) {
      stream.onClosed();
    }
    end();
    if (!wasAnswered) {
      abandoned.complete(null);
    }
  }

  private void end() {
    memory.close();
    ended.complete(null);
  }
}
