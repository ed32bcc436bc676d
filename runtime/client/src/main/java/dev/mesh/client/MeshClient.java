package dev.mesh.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.client.ClientException.Reason;
import dev.mesh.client.SafeForms.Line;
import dev.mesh.json.modules.ProcessCompat;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.json.Place;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.wire.ExactJson;
import dev.mesh.wire.Refusal;
import dev.mesh.wire.TypeFields;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.net.ssl.SSLHandshakeException;
import org.apiguardian.api.API;

/**
 * Sends requests to the mesh over HTTP. If a peer does not answer, or is temporarily unavailable,
 * the client tries the next peer. It keeps trying until the retry time-out ({@code retryTimeout})
 * expires. A stale answer to a read is the last resort, see {@link StaleAnswers}.
 *
 * <p>Requests must therefore be safe to repeat. Submitting a task is safe to repeat, because the
 * client chooses the id. For other writes use {@link #write}. Failures are {@link ClientException}s
 * with a matching reason. Thread-safe.
 */
public final class MeshClient {
  static final ObjectMapper MAPPER = ExactJson.newMapper();
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(30);
  private static final long PAUSE_MILLIS = 200;

  private static final int PART_BYTES = 64 * 1024;
  private static final String MCP = "/mcp?";
  private static final String JSON = "application/json";
  private static final String OCTETS = "application/octet-stream";
  private static final String NDJSON = "application/x-ndjson";
  static final Map<String, String> MINIMAL = Map.of("Prefer", "return=minimal");

  private final List<URI> peers;
  private final Optional<String> token;
  private final TeamPrefix team;
  private final Duration retryTimeout;
  private final Duration answerTimeout;
  private final AtomicInteger current;

  /**
   * Whether a peer has ever answered. Until then, each peer is tried only once, because a failure
   * probably means a wrong address.
   */
  private final AtomicBoolean reached;

  private final boolean takesReferences;

  private final HttpClient http;
  private final SafeForms forms;
  private final TypeForms types;
  private final StaleAnswers stale;
  private final Interceptors interceptors;

  /**
   * @param peers the HTTP addresses of one or more peers. Behind a proxy, an address may have a
   *     path
   * @param retryTimeout how long to retry while no peer can answer; applies only after some peer
   *     has answered this client
   */
  public MeshClient(List<URI> peers, Credentials credentials, Duration retryTimeout) {
    this(peers, credentials, retryTimeout, ANSWER_TIMEOUT);
  }

  /**
   * @param answerTimeout how long to wait for each whole answer before another peer is asked
   */
  public MeshClient(
      List<URI> peers, Credentials credentials, Duration retryTimeout, Duration answerTimeout) {
    ProcessCompat.check();
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .executor(
                Runnable::run) // no body handler blocks, so an answer needs no thread of a pool
            .connectTimeout(CONNECT_TIMEOUT);
    credentials
        .tls()
        .ifPresentOrElse(builder::sslContext, () -> NoTls.applyIfPlain(builder, peers));
    this.http = builder.build();
    this.forms = new SafeForms();
    this.types = new TypeForms();
    this.stale = new StaleAnswers();
    this.interceptors = new Interceptors();
    this.answerTimeout = answerTimeout;
    this.peers = Urls.ofPeers(peers);
    this.token = credentials.checkedToken();
    this.team = TeamPrefix.of(token);
    this.retryTimeout = retryTimeout;
    this.current = new AtomicInteger();
    this.reached = new AtomicBoolean();
    this.takesReferences = false;
  }

  private MeshClient(
      MeshClient other, Duration retryTimeout, Duration answerTimeout, AtomicInteger current) {
    this(
        other,
        retryTimeout,
        answerTimeout,
        current,
        new AtomicBoolean(other.reached.get()),
        other.takesReferences);
  }

  private MeshClient(
      MeshClient other,
      Duration retryTimeout,
      Duration answerTimeout,
      AtomicInteger current,
      AtomicBoolean reached,
      boolean takesReferences) {
    this.http = other.http;
    this.forms = other.forms;
    this.types = other.types;
    this.stale = other.stale;
    this.interceptors = other.interceptors;
    this.peers = other.peers;
    this.token = other.token;
    this.team = other.team;
    this.reached = reached;
    this.takesReferences = takesReferences;
    this.retryTimeout = retryTimeout;
    this.answerTimeout = answerTimeout;
    this.current = current;
  }

  /** Returns a client that shares the connections and the choice of the peer with this client. */
  public MeshClient withTimeouts(Duration retryTimeout, Duration answerTimeout) {
    return new MeshClient(this, retryTimeout, answerTimeout, current);
  }

  /** Returns a client that asks each peer only once. */
  @API(status = API.Status.INTERNAL)
  public MeshClient withoutRetries() {
    return new MeshClient(this, Duration.ZERO, answerTimeout, current, reached, takesReferences);
  }

  /** Returns a client whose failures do not turn this client to another peer. */
  @API(status = API.Status.INTERNAL)
  public MeshClient withOwnChoiceOfPeer() {
    return new MeshClient(this, retryTimeout, answerTimeout, new AtomicInteger(current.get()));
  }

  /** Returns this client for a caller that resolves the references of large values itself. */
  @API(status = API.Status.INTERNAL)
  public MeshClient withReferences() {
    return takesReferences
        ? this
        : new MeshClient(this, retryTimeout, answerTimeout, current, reached, true);
  }

  /** Returns the interceptors, which this client shares with all that were made from it. */
  @API(status = API.Status.INTERNAL)
  public Interceptors interceptors() {
    return interceptors;
  }

  @API(status = API.Status.INTERNAL)
  public TeamPrefix team() {
    return team;
  }

  public JsonNode get(String path) {
    return get(path, Duration.ZERO);
  }

  /** Sends a GET request. The peer may delay its answer for up to {@code wait} (long polling). */
  public JsonNode get(String path, Duration wait) {
    return fetch(new Call("GET", path, wait, JSON, BodyPublishers.noBody()));
  }

  /**
   * Sends a POST request. The peer may delay its answer for up to {@code wait} (long polling).
   *
   * @param body makes the body of each attempt
   */
  public JsonNode post(String path, Supplier<JsonNode> body, Duration wait) {
    BodyPublisher content =
        BodyPublishers.ofInputStream(() ->
            new ByteArrayInputStream(
                types.write(path, body.get()).getBytes(StandardCharsets.UTF_8)));
    return fetch(new Call("POST", path, wait, JSON, content));
  }

  public JsonNode post(String path, JsonNode body) {
    return post(path, body, Duration.ZERO);
  }

  JsonNode post(String path, JsonNode body, Duration wait) {
    return send("POST", path, body, wait);
  }

  JsonNode postJson(String path, JsonNode body, Map<String, String> headers) {
    BodyPublisher content = BodyPublishers.ofString(types.write(path, body));
    return fetch(new Call("POST", path, Duration.ZERO, JSON, content, headers, true));
  }

  public JsonNode put(String path, JsonNode body) {
    return send("PUT", path, body, Duration.ZERO);
  }

  private JsonNode send(String method, String path, JsonNode body, Duration wait) {
    BodyPublisher content = BodyPublishers.ofString(types.write(path, body));
    return fetch(new Call(method, path, wait, JSON, content));
  }

  /** Posts bytes. Repeats the request if its outcome is unknown. */
  public JsonNode post(String path, byte[] body) {
    BodyPublisher content = BodyPublishers.ofByteArray(body);
    return fetch(new Call("POST", path, Duration.ZERO, OCTETS, content));
  }

  /**
   * Posts bytes without copying them at once. The peer may delay its answer for up to {@code wait}.
   */
  JsonNode post(String path, Bytes body, Duration wait) {
    return postValue(path, body, wait, Map.of());
  }

  JsonNode postValue(String path, Bytes value, Duration wait, Map<String, String> headers) {
    Optional<String> signal = types.wrapSignal(path, value);
    if (signal.isEmpty()) {
      return fetch(new Call("POST", path, wait, OCTETS, publisherOf(value), headers, true));
    }
    String target = new Line("POST", path).with(TypeFields.WITH_TYPES, "true").target();
    return fetch(
        new Call("POST", target, wait, JSON, BodyPublishers.ofString(signal.get()), headers, true));
  }

  /** Reads tasks whose steps the caller does not need. */
  @API(status = API.Status.INTERNAL)
  public JsonNode getBriefly(String path) {
    return fetch(
        new Call("GET", path, Duration.ZERO, JSON, BodyPublishers.noBody(), MINIMAL, true));
  }

  @API(status = API.Status.INTERNAL)
  public void postBriefly(String path, JsonNode body) {
    BodyPublisher content = BodyPublishers.ofString(types.write(path, body));
    send(new Call("POST", path, Duration.ZERO, JSON, content, MINIMAL, true));
  }

  private static BodyPublisher publisherOf(Bytes body) {
    Iterable<byte[]> parts =
        () ->
            IntStream.iterate(0, it -> it < body.length(), it -> it + PART_BYTES)
                .mapToObj(it -> body.slice(it, Math.min(PART_BYTES, body.length() - it)).toArray())
                .iterator();
    return body.isEmpty()
        ? BodyPublishers.noBody()
        : BodyPublishers.fromPublisher(BodyPublishers.ofByteArrays(parts), body.length());
  }

  /** Asks for a cancel, whose answer need not wait for the end of the task. */
  JsonNode deleteWithoutWait(String path) {
    Map<String, String> headers = Map.of("Prefer", "respond-async");
    return fetch(
        new Call("DELETE", path, Duration.ZERO, JSON, BodyPublishers.noBody(), headers, true));
  }

  public JsonNode delete(String path) {
    return fetch(new Call("DELETE", path, Duration.ZERO, JSON, BodyPublishers.noBody()));
  }

  /**
   * Posts JSON objects, one per line, and returns one answer for each object, in the same order.
   */
  public List<JsonNode> postLines(String path, List<? extends JsonNode> lines) {
    StringBuilder body = new StringBuilder();
    lines.forEach(line -> body.append(types.write(path, line)).append('\n'));
    BodyPublisher content = BodyPublishers.ofString(body.toString());
    String text = send(new Call("POST", path, Duration.ZERO, NDJSON, content));
    List<JsonNode> answers = text.lines().map(MeshClient::json).toList();
    if (answers.size() != lines.size()) {
      throw ClientException.unknownOutcome(
          "the peer sent %d answers to %d lines".formatted(answers.size(), lines.size()));
    }
    return answers;
  }

  /** Puts bytes. Repeats the request if its outcome is unknown. */
  public void put(String path, byte[] body) {
    send(new Call("PUT", path, Duration.ZERO, OCTETS, BodyPublishers.ofByteArray(body)));
  }

  /**
   * Sends a write that must not take effect twice. The request is not repeated if a peer may
   * already have executed it.
   *
   * @param headers additional headers
   */
  public HttpResponse<byte[]> write(
      String method, String path, Map<String, String> headers, byte[] body) {
    BodyPublisher content = BodyPublishers.ofByteArray(body);
    Call call = new Call(method, path, Duration.ZERO, OCTETS, content, headers, false);
    return exchange(call);
  }

  /** Sends a write like {@link #write}, and returns its answer as JSON. */
  public JsonNode writeForJson(String method, String path, byte[] body) {
    return json(new String(write(method, path, Map.of(), body).body(), StandardCharsets.UTF_8));
  }

  /** Posts JSON like {@link #write}, and returns the answer as JSON. */
  public JsonNode postOnce(String path, JsonNode body) {
    return postOnce(path, Map.of(), body);
  }

  /** Posts JSON like {@link #write}, with further headers. */
  public JsonNode postOnce(String path, Map<String, String> headers, JsonNode body) {
    BodyPublisher content = BodyPublishers.ofString(types.write(path, body));
    return fetch(new Call("POST", path, Duration.ZERO, JSON, content, headers, false));
  }

  /**
   * Sends a Model Context Protocol message, and returns the answer. As with {@link #write}, the
   * request is not repeated if a peer may already have executed it. The answer to a notification is
   * an empty text.
   *
   * @param query the URL's query, without the question mark
   */
  public String callMcp(String query, Map<String, String> headers, String message) {
    BodyPublisher body = BodyPublishers.ofString(Urls.checkUnicode(message));
    Call call = new Call("POST", MCP + query, Duration.ZERO, JSON, body, headers, false);
    for (int left = peers.size() - 1; ; left--) {
      int peer = current.get();
      String answer = send(call);
      if (left == 0 || !isFaultOfPeer(answer)) {
        return answer;
      }
      leave(peer);
    }
  }

  /** Returns whether a tool has failed without an effect where a route would answer 503. */
  private static boolean isFaultOfPeer(String answer) {
    JsonNode result = problem(Bytes.utf8(answer).toArray()).path("result");
    return result.path("isError").asBoolean()
        && refusal(Bytes.utf8(result.at("/content/0/text").asText()).toArray())
            .outcomeKnown()
            .orElse(false);
  }

  /** Sends a GET request, and returns the answer with its headers and raw bytes. */
  public HttpResponse<byte[]> read(String path) {
    return read(path, Duration.ZERO);
  }

  HttpResponse<byte[]> read(String path, Duration wait) {
    return exchange(new Call("GET", path, wait, OCTETS, BodyPublishers.noBody()));
  }

  /**
   * Sends a GET request, and returns the answer as a stream, which may be endless. The caller must
   * close the stream. If the peer is silent for the answer time-out, a read fails and the next
   * request goes to another peer. Peers send a keep-alive at least every 25 s.
   */
  LiveBody stream(String path, Map<String, String> headers) {
    Call call = new Call("GET", path, Duration.ZERO, JSON, BodyPublishers.noBody(), headers, true);
    IntFunction<BodyHandler<InputStream>> handler =
        peer -> {
          BodyHandler<byte[]> refusal = wholeBody(call);
          return head ->
              head.statusCode() < 300
                  ? new LiveBody(answerTimeout, () -> leave(peer), () -> leaveStale(peer))
                  : BodySubscribers.mapping(refusal.apply(head), ByteArrayInputStream::new);
        };
    return (LiveBody) send(call, handler, MeshClient::readAll).body();
  }

  private HttpResponse<byte[]> exchange(Call call) {
    return send(call, peer -> wholeBody(call), bytes -> bytes);
  }

  /** Returns the handler for an attempt that begins now. */
  private BodyHandler<byte[]> wholeBody(Call call) {
    long deadlineNanos =
        System.nanoTime() + TimeUnit.NANOSECONDS.convert(answerTimeout.plus(call.maxWait()));
    return head -> new BodyDeadline(deadlineNanos);
  }

  /** Turns to the next peer, unless another thread has done so. */
  private void leave(int peer) {
    current.compareAndSet(peer, (peer + 1) % peers.size());
  }

  private void leaveStale(int peer) {
    stale.warn(peers.get(peer));
    leave(peer);
  }

  /** Returns the JSON of an answer, with each value as the mesh stores it. */
  private JsonNode fetch(Call call) {
    HttpResponse<byte[]> response = exchange(call.with(TypeFields.HEADER, TypeFields.FIELDS));
    types.answered(response);
    String text = new String(response.body(), StandardCharsets.UTF_8);
    JsonNode answer = json(text);
    if (text.contains(TypeFields.SUFFIX + '"')
        && !response.headers().allValues("Content-Type").contains(OCTETS)) {
      TypeFields.join(answer);
    }
    return answer;
  }

  private String send(Call call) {
    byte[] body = exchange(call).body();
    return new String(body, StandardCharsets.UTF_8);
  }

  /**
   * Returns the first successful answer. When the retry time-out expires, throws an exception that
   * says why each peer failed.
   *
   * @param handler makes the body handler for an attempt at the peer with this index
   * @param content reads the bytes of a body
   */
  private <T> HttpResponse<T> send(
      Call call, IntFunction<BodyHandler<T>> handler, Function<T, byte[]> content) {
    long start = System.nanoTime();
    List<Failure> round = new ArrayList<>();
    boolean outcomeKnown = true; // false once any attempt may have changed something
    for (boolean isFirst = true; ; isFirst = false) {
      int peer = current.get();
      Failure failure;
      try {
        Answer<T> answer = askForFresh(peer, call, handler, content);
        HttpResponse<T> response = answer.response();
        if (answer.refusal().isEmpty()) {
          reached.set(true);
          return response;
        }
        if (isFirst && !call.maxWait().isZero()) {
          start = System.nanoTime(); // the wait has not used up the time for retries
        }
        Refusal problem = answer.refusal().get();
        if (!Failure.isOfGateway(response, problem)) {
          reached.set(true);
        }
        failure =
            problem.equals(StaleAnswers.REFUSAL)
                ? Failure.stale(peers.get(peer), problem)
                : Failure.refusal(peers.get(peer), response, problem);
        outcomeKnown &= call.isRead() || response.statusCode() < 500 || hadNoEffect(problem);
        if (failure.isTemporary()) {
          leave(peer);
        }
        if (!failure.isTemporary() || (!call.repeatable() && !hadNoEffect(problem))) {
          throw failure.alone(outcomeKnown);
        }
      } catch (IOException e) {
        failure =
            e instanceof HttpTimeoutException late
                ? Failure.timeout(peers.get(peer), late)
                : Failure.unreachable(peers.get(peer), e);
        leave(peer);
        failIfSent(call, isUnconnected(e), failure);
        outcomeKnown &= call.isRead() || isUnconnected(e);
      } catch (InterruptedException e) {
        throw ClientException.interrupted();
      }
      round.add(failure);
      if (round.size() == peers.size()) {
        if (!reached.get() || System.nanoTime() - start >= retryTimeout.toNanos()) {
          throw Failure.together(round, outcomeKnown);
        }
        round.clear();
        pause();
      }
    }
  }

  private record Answer<T>(HttpResponse<T> response, Optional<Refusal> refusal) {}

  /**
   * Asks a peer, and after a stale answer each other peer once. Later calls go to the peer with the
   * fresh answer. A stale answer that the caller must not get becomes a refusal.
   */
  private <T> Answer<T> askForFresh(
      int peer, Call call, IntFunction<BodyHandler<T>> handler, Function<T, byte[]> content)
      throws IOException, InterruptedException {
    Answer<T> first = ask(peers.get(peer), call, handler.apply(peer), content);
    boolean mayBeRead = call.isRead() || call.path().startsWith(MCP); // only reads get the mark
    if (!mayBeRead || !StaleAnswers.isStale(call.path(), first.response())) {
      return first;
    }
    leaveStale(peer);
    if (!StaleAnswers.isLastResort(
        call.maxWait(), () -> problem(content.apply(first.response().body())))) {
      return new Answer<>(first.response(), Optional.of(StaleAnswers.REFUSAL));
    }
    for (int step = 1; step < peers.size(); step++) {
      int other = (peer + step) % peers.size();
      Optional<Answer<T>> fresh = freshAnswerOf(other, call, handler.apply(other), content);
      if (fresh.isPresent()) {
        return fresh.get();
      }
      leave(other);
    }
    if (!call.maxWait().isZero()) {
      pause(); // the stale answer has come at once, and its caller asks again
    }
    return first;
  }

  /** Returns a peer's answer, or its final refusal; empty if that peer knows no more. */
  private <T> Optional<Answer<T>> freshAnswerOf(
      int peer, Call call, BodyHandler<T> handler, Function<T, byte[]> content)
      throws InterruptedException {
    try {
      Answer<T> answer = ask(peers.get(peer), call, handler, content);
      boolean isFinal =
          answer.refusal().map(it -> StaleAnswers.FINAL.contains(it.error())).orElse(true);
      return Optional.of(answer)
          .filter(it -> isFinal && !StaleAnswers.isStale(call.path(), it.response()));
    } catch (IOException unreachable) {
      return Optional.empty();
    }
  }

  /** Asks a peer in the safe form, and if need be in the plain one. */
  private <T> Answer<T> ask(
      URI peer, Call call, BodyHandler<T> handler, Function<T, byte[]> content)
      throws IOException, InterruptedException {
    Line plain = new Line(call.method(), call.path());
    for (Line line = forms.of(plain, call.repeatable(), peer); ; line = plain) {
      HttpResponse<T> response = http.send(request(peer, line, call), handler);
      forms.answered(peer, response);
      if (response.statusCode() < 300 || isRpcError(call, response)) {
        return new Answer<>(response, Optional.empty());
      }
      Refusal refusal = refusal(content.apply(response.body()));
      if (line.equals(plain) || !forms.needsPlainForm(peer, response, refusal)) {
        return new Answer<>(response, Optional.of(refusal));
      }
    }
  }

  private static void pause() {
    try {
      Thread.sleep(PAUSE_MILLIS);
    } catch (InterruptedException e) {
      throw ClientException.interrupted();
    }
  }

  /**
   * Returns whether the body is a JSON-RPC error. {@link #callMcp} returns such an error as a
   * normal answer.
   */
  private static boolean isRpcError(Call call, HttpResponse<?> response) {
    return call.path().startsWith(MCP)
        && response.body() instanceof byte[] body
        && problem(body).has("jsonrpc");
  }

  private static boolean isUnconnected(IOException failure) {
    return failure instanceof HttpConnectTimeoutException
        || failure instanceof ConnectException
        || failure instanceof SSLHandshakeException;
  }

  /** Fails if a write must not be repeated and the peer may have received it. */
  private static void failIfSent(Call call, boolean unconnected, Failure failure) {
    if (!call.repeatable() && !unconnected) {
      throw new ClientException(
          Reason.TIMED_OUT,
          "%s: %s; the write may have taken effect: read before you try again"
              .formatted(failure.peer(), failure.why()),
          false,
          true);
    }
  }

  private HttpRequest request(URI peer, Line line, Call call) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(peer + line.target()))
            .timeout(answerTimeout.plus(call.maxWait()))
            .header("Content-Type", call.type())
            .method(line.method(), call.body());
    call.headers().forEach(request::header);
    if (takesReferences) {
      request.header(Place.HEADER, Place.REFERENCES);
    }
    token.ifPresent(secret -> request.header("Authorization", "Bearer " + secret));
    return request.build();
  }

  /**
   * Returns whether a peer says that a write had no effect. An error in another format, for example
   * from a proxy, leaves the outcome unknown.
   */
  private static boolean hadNoEffect(Refusal problem) {
    return problem.outcomeKnown().orElse(!problem.error().isEmpty());
  }

  private static Refusal refusal(byte[] body) {
    try {
      return Wire.read(problem(body), Refusal.class);
    } catch (WireException otherForm) {
      return new Refusal("", "", Optional.empty(), Optional.empty());
    }
  }

  private static JsonNode problem(byte[] body) {
    try {
      return MAPPER.readTree(body);
    } catch (IOException e) {
      return MAPPER.createObjectNode();
    }
  }

  private static byte[] readAll(InputStream body) {
    try (body) {
      return body.readAllBytes();
    } catch (IOException e) {
      return new byte[0];
    }
  }

  static JsonNode json(String text) {
    try {
      return MAPPER.readTree(text);
    } catch (JsonProcessingException e) {
      throw ClientException.unknownOutcome(
          "the answer is not JSON; does --mesh name a peer's HTTP address?");
    }
  }

  /**
   * A request.
   *
   * @param maxWait how long the peer may hold back the answer, in addition to the usual time-out
   * @param repeatable whether the request may be sent again if its outcome is unknown
   */
  private record Call(
      String method,
      String path,
      Duration maxWait,
      String type,
      BodyPublisher body,
      Map<String, String> headers,
      boolean repeatable) {
    Call(String method, String path, Duration maxWait, String type, BodyPublisher body) {
      this(method, path, maxWait, type, body, Map.of(), true);
    }

    Call with(String header, String value) {
      Map<String, String> all = new HashMap<>(headers);
      all.put(header, value);
      return new Call(method, path, maxWait, type, body, all, repeatable);
    }

    boolean isRead() {
      return method.equals("GET");
    }
  }
}
