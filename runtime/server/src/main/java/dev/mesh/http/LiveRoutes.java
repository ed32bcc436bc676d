package dev.mesh.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import dev.mesh.client.Urls;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Outlet;
import dev.mesh.http.body.Response;
import dev.mesh.http.body.ServerSentEvents;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.http.route.Target;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.regex.Pattern;

/**
 * The route {@code /v1/live?NAME=PATH&...}, which supplies the data for the live status page
 * ({@link PageRoutes}). The route reads each path again and again ({@link LivePace}) with the
 * caller's rights, and sends the answer as the server-sent event {@code NAME} whenever the answer
 * has changed.
 */
final class LiveRoutes {
  private static final Pattern NAME = Pattern.compile("[a-z]{1,20}");

  /** The paths that can be followed. */
  private static final Pattern PATH =
      Pattern.compile(
          "/v1/(health|status|peers|consensus|metrics|limits|tasks|kinds|failures|groups|schedules|workers"
              + "|overview|counts|activity|memory|agents|decisions|locks|serial-keys|blocked-keys|tenants)"
              + "(/[\\w.:%~!*'()$-]++)*+(\\?[\\w.:%~!*'()$+,=&-]*+)?");

  private static final int MAX_PATH_LENGTH = 4000;
  private static final int MAX_PATHS = 10;
  private static final int MAX_STREAMS = 64;

  private final BiFunction<String, Call, CompletionStage<Response>> reads;
  private final AtomicInteger streams = new AtomicInteger();

  /**
   * @param reads answers a GET of a path, for the caller of a stream
   */
  LiveRoutes(BiFunction<String, Call, CompletionStage<Response>> reads) {
    this.reads = reads;
  }

  List<Route> routes() {
    return List.of(
        Route.get("/v1/live", Route.atOnce(this::stream))
            .with(Route.Trait.OWN_PARAMETERS)
            .scoped(ScopeRule.IN_HANDLER));
  }

  private Response stream(Call call) {
    Map<String, String> paths = call.parameters();
    if (paths.isEmpty()
        || paths.size() > MAX_PATHS
        || !paths.entrySet().stream().allMatch(LiveRoutes::isValid)) {
      throw Problem.invalid(
          "%.300s cannot be followed; name 1 to %d routes, like ?peers=/v1/peers"
              .formatted(paths, MAX_PATHS));
    } else if (streams.get() >= MAX_STREAMS) {
      throw new Problem(
          429,
          "too-much",
          "%d pages are open at this peer; close one, or use another peer".formatted(MAX_STREAMS));
    }
    return ServerSentEvents.response(out -> {
      streams.incrementAndGet();
      out.ended().thenRun(streams::decrementAndGet);
      paths.forEach((name, path) -> new Follower(name, path, call, out).read());
    });
  }

  private static boolean isValid(Map.Entry<String, String> path) {
    return NAME.matcher(path.getKey()).matches()
        && path.getValue().length() <= MAX_PATH_LENGTH
        && PATH.matcher(path.getValue()).matches()
        && !Target.parse(path.getValue()).query().containsKey("watch");
  }

  /** Reads one path again and again, until the stream ends. */
  private final class Follower {
    private final String name;
    private final String path;
    private final Call call;
    private final Outlet out;
    private final long openedNanos = System.nanoTime();
    private byte[] latest = {};

    Follower(String name, String path, Call call, Outlet out) {
      this.name = name;
      this.path = path;
      this.call = call.repeating();
      this.out = out;
    }

    void read() {
      if (out.ended().toCompletableFuture().isDone()) {
        return;
      }
      long startNanos = System.nanoTime();
      ServerSentEvents.room(out)
          .thenCompose(room -> reads.apply(path, call))
          .thenApply(this::requireJson)
          .exceptionally(this::refusal)
          .thenAccept(answer -> {
            send(event(name, answer));
            readAgain(System.nanoTime() - startNanos);
          });
    }

    private Response refusal(Throwable failure) {
      if (Problem.of(failure).status() == 403) {
        call.audit().part("GET /v1/live", Audit.Kind.READ, path.split("\\?", 2)[0], failure);
      }
      return JsonResponses.problem(failure);
    }

    private Response requireJson(Response answer) {
      if (!JsonResponses.TYPE.equals(answer.headers().get("Content-Type"))
          || answer.producer().isPresent()) {
        throw Problem.invalid(
            "%.300s does not answer with one JSON value; read it by itself".formatted(path));
      }
      return answer;
    }

    private void send(byte[] event) {
      if (!Arrays.equals(event, latest)) {
        latest = event;
        out.write(event);
      }
    }

    private void readAgain(long tookNanos) {
      Duration age = Duration.ofNanos(System.nanoTime() - openedNanos);
      long pauseNanos = LivePace.pause(path, age, Duration.ofNanos(tookNanos)).toNanos();
      var _ = call.exchange().eventLoop().schedule(this::read, pauseNanos, TimeUnit.NANOSECONDS);
    }
  }

  private static byte[] event(String name, Response answer) {
    String json = answer.body().asUtf8();
    ObjectNode data =
        JsonResponses.object()
            .put("status", answer.status())
            .putRawValue("body", new RawValue(json));
    if (answer.headers().containsKey("Link")) {
      data.put("more", true);
      Urls.cursorIn(answer.headers().get("Link")).ifPresent(it -> data.put("after", it));
    }
    return ServerSentEvents.event(name, Optional.empty(), data);
  }
}
