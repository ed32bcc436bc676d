package dev.mesh.langchain4j.provider;

import dev.langchain4j.exception.UnsupportedFeatureException;
import dev.langchain4j.http.client.HttpClient;
import dev.langchain4j.http.client.HttpClientBuilder;
import dev.langchain4j.http.client.HttpRequest;
import dev.langchain4j.http.client.SuccessfulHttpResponse;
import dev.langchain4j.http.client.sse.HttpErrorResponseReceived;
import dev.langchain4j.http.client.sse.HttpResponseReceived;
import dev.langchain4j.http.client.sse.HttpStreamingEvent;
import dev.langchain4j.http.client.sse.ServerSentEvent;
import dev.langchain4j.http.client.sse.ServerSentEventContext;
import dev.langchain4j.http.client.sse.ServerSentEventListener;
import dev.langchain4j.http.client.sse.ServerSentEventParser;
import dev.langchain4j.http.client.sse.ServerSentEventParsingHandle;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The client of {@code DurableAgents.httpClient()}. Inside a step it makes every request through
 * {@link HttpClient#stream}, the only call that shows the headers of an error and can always be
 * aborted. Thread-safe.
 */
public final class ProviderClient implements HttpClient {
  /** Is set inside the step of a model, and chooses the exception that the provider's code gets. */
  public static final ThreadLocal<Function<ProviderFailure, RuntimeException>> IN_STEP =
      new ThreadLocal<>();

  public record Builder(HttpClientBuilder own) implements HttpClientBuilder {
    @Override
    public Duration connectTimeout() {
      return own.connectTimeout();
    }

    @Override
    public HttpClientBuilder connectTimeout(Duration timeout) {
      own.connectTimeout(timeout);
      return this;
    }

    @Override
    public Duration readTimeout() {
      return own.readTimeout();
    }

    @Override
    public HttpClientBuilder readTimeout(Duration timeout) {
      own.readTimeout(timeout);
      return this;
    }

    @Override
    public HttpClient build() {
      return new ProviderClient(own.build(), own.readTimeout());
    }
  }

  private final HttpClient client;
  private final long silenceMillis;

  private ProviderClient(HttpClient client, Duration readTimeout) {
    this.client = client;
    this.silenceMillis =
        readTimeout == null || readTimeout.isZero() ? Long.MAX_VALUE : readTimeout.toMillis();
  }

  @Override
  public SuccessfulHttpResponse execute(HttpRequest request) {
    if (IN_STEP.get() == null) {
      return client.execute(request);
    }
    WholeBody body = new WholeBody();
    SuccessfulHttpResponse.Builder response = SuccessfulHttpResponse.builder();
    try {
      exchange(
          request,
          body,
          it -> response.statusCode(it.statusCode()).headers(it.headers()),
          it -> {});
    } catch (ProviderFailure e) {
      throw IN_STEP.get().apply(e);
    }
    return response.body(body.bytes.toByteArray()).build();
  }

  @Override
  public void execute(
      HttpRequest request, ServerSentEventParser parser, ServerSentEventListener listener) {
    if (IN_STEP.get() == null) {
      client.execute(request, parser, listener);
      return;
    }
    ServerSentEventContext context = new ServerSentEventContext(new NoCancel());
    try {
      exchange(request, parser, listener::onOpen, it -> listener.onEvent(it, context));
    } catch (ProviderFailure e) {
      listener.onError(IN_STEP.get().apply(e));
      return;
    }
    listener.onClose();
  }

  @Override
  public CompletableFuture<SuccessfulHttpResponse> executeAsync(HttpRequest request) {
    return client.executeAsync(request);
  }

  @Override
  public Flow.Publisher<HttpStreamingEvent> stream(
      HttpRequest request, ServerSentEventParser parser) {
    return client.stream(request, parser);
  }

  /** Reads a response to its end on this thread. An interrupt aborts the request. */
  private void exchange(
      HttpRequest request,
      ServerSentEventParser parser,
      Consumer<SuccessfulHttpResponse> onOpen,
      Consumer<ServerSentEvent> onEvent) {
    Inbox inbox = new Inbox();
    Map<String, List<String>> errorHeaders = Map.of();
    try {
      client.stream(request, parser).subscribe(inbox);
      for (Object next = take(inbox); next != Inbox.END; next = take(inbox)) {
        switch (next) {
          case Throwable failure -> throw new ProviderFailure(failure, request, errorHeaders);
          case HttpErrorResponseReceived error -> errorHeaders = error.headers();
          case HttpResponseReceived head -> onOpen.accept(head.response());
          default -> onEvent.accept((ServerSentEvent) next);
        }
      }
    } catch (IllegalArgumentException e) { // the JDK quotes an invalid header, such as a key
      throw new ProviderFailure(e, request, Map.of());
    } finally {
      inbox.close();
    }
  }

  private Object take(Inbox inbox) {
    try {
      Object next = inbox.items.poll(silenceMillis, TimeUnit.MILLISECONDS);
      return next != null
          ? next
          : new IOException(
              "the provider has sent nothing for %d ms".formatted(silenceMillis),
              new HttpTimeoutException("silence"));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return e;
    }
  }

  /** The handle of a stream that only an interrupt of its step aborts. */
  private static final class NoCancel implements ServerSentEventParsingHandle {
    @Override
    public void cancel() {
      throw new UnsupportedFeatureException("a stream inside a step ends with that step");
    }

    @Override
    public boolean isCancelled() {
      return false;
    }
  }

  /** Holds the events of one response, and then its failure or {@link #END}. */
  private static final class Inbox implements Flow.Subscriber<HttpStreamingEvent> {
    static final Object END = new Object();

    final BlockingQueue<Object> items = new LinkedBlockingQueue<>();
    private Optional<Flow.Subscription> subscription = Optional.empty();
    private boolean isClosed;

    @Override
    public synchronized void onSubscribe(Flow.Subscription given) {
      subscription = Optional.of(given);
      if (isClosed) {
        given.cancel();
      } else {
        given.request(Long.MAX_VALUE);
      }
    }

    synchronized void close() {
      isClosed = true;
      subscription.ifPresent(Flow.Subscription::cancel);
    }

    @Override
    public void onNext(HttpStreamingEvent event) {
      items.add(event);
    }

    @Override
    public void onError(Throwable failure) {
      items.add(failure);
    }

    @Override
    public void onComplete() {
      items.add(END);
    }
  }

  /** Collects the body of a response that is no stream of events. */
  private static final class WholeBody
      implements ServerSentEventParser, ServerSentEventParser.Incremental {
    final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    @Override
    public void parse(InputStream body, ServerSentEventListener listener) {
      try {
        body.transferTo(bytes);
      } catch (IOException e) {
        listener.onError(e);
      }
    }

    @Override
    public Incremental incremental() {
      return this;
    }

    @Override
    public List<ServerSentEvent> feed(ByteBuffer buffer) {
      byte[] part = new byte[buffer.remaining()];
      buffer.get(part);
      bytes.writeBytes(part);
      return List.of();
    }

    @Override
    public List<ServerSentEvent> flush() {
      return List.of();
    }
  }
}
