package dev.mesh.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.ServerSentEvents;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * The route {@code /v1/live?NAME=PATH&...}, which supplies the data for the live status page
 * ({@link PageRoutes}). The route reads each path about once a second with the caller's rights, and
 * sends the answer as the server-sent event {@code NAME} whenever the answer has changed.
 */
final class LiveRoutes extends AllDirectives {
  private static final Pattern NAME = Pattern.compile("[a-z]{1,20}");
  private static final Pattern PATH =
      Pattern.compile(
          "/v1/(health|status|peers|consensus|tasks|kinds|decisions|locks|schedules|metrics)(/([\\w.:-]|%3A)++)*+(\\?([\\w.:=&-]|%3A)*+)?");
  private static final int MAX_PATH_LENGTH = 700;
  private static final int MAX_PATHS = 6;
  private static final int MAX_STREAMS = 64;
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /**
   * The delay before a read is repeated, as a multiple of the read's duration. It limits the cost
   * of slow reads, such as a search through many tasks.
   */
  private static final int PAUSE_FACTOR = 5;

  private static final Duration MAX_AGE_EPOCHS = Duration.ofSeconds(20);

  private final Route readable;
  private final ActorSystem system;
  private final AtomicInteger streams = new AtomicInteger();

  /**
   * @param readable the routes that a stream may read; they answer every request with JSON
   */
  LiveRoutes(Route readable, ActorSystem system) {
    this.readable = readable;
    this.system = system;
  }

  Route route() {
    return get(
        () -> extractRequest(request -> parameterMap(paths -> complete(stream(request, paths)))));
  }

  private HttpResponse stream(HttpRequest request, Map<String, String> paths) {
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
    return ServerSentEvents.response(
        Source.from(paths.keySet())
            .flatMapMerge(MAX_PATHS, name -> changes(name, request.withUri(paths.get(name))))
            .watchTermination(
                (unused, ended) -> {
                  streams.incrementAndGet();
                  ended.whenComplete((done, failure) -> streams.decrementAndGet());
                  return unused;
                }));
  }

  private static boolean isValid(Map.Entry<String, String> path) {
    return NAME.matcher(path.getKey()).matches()
        && path.getValue().length() <= MAX_PATH_LENGTH
        && PATH.matcher(path.getValue()).matches();
  }

  private Source<ByteString, ?> changes(String name, HttpRequest read) {
    var handler = readable.handler(system);
    AtomicLong dueNanos = new AtomicLong(System.nanoTime());
    return Source.tick(Duration.ZERO, INTERVAL, read)
        .mapAsync(
            1,
            request -> {
              long startNanos = System.nanoTime();
              if (startNanos - dueNanos.get() < 0) {
                return CompletableFuture.completedStage(List.<ByteString>of());
              }
              return handler
                  .apply(request)
                  .thenApply(
                      answer -> {
                        dueNanos.set(
                            startNanos
                                + Math.min(
                                    PAUSE_FACTOR * (System.nanoTime() - startNanos),
                                    MAX_AGE_EPOCHS.toNanos()));
                        return List.of(event(name, answer));
                      });
            })
        .mapConcat(events -> events)
        .dropRepeated();
  }

  private static ByteString event(String name, HttpResponse answer) {
    String json = ((HttpEntity.Strict) answer.entity()).getData().utf8String().strip();
    ObjectNode data =
        JsonResponses.object()
            .put("status", answer.status().intValue())
            .putRawValue("body", new RawValue(json));
    return ServerSentEvents.event(name, Optional.empty(), data);
  }
}
