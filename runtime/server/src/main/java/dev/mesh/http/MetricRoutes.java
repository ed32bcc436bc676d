package dev.mesh.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.metrics.History;
import dev.mesh.metrics.Metric;
import dev.mesh.metrics.Prometheus;
import dev.mesh.metrics.Report;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes {@code /v1/metrics}, {@code /v1/history}, {@code /v1/report} and {@code /metrics}. The
 * first request for {@code /metrics} loads Micrometer and starts the timing of requests, so a peer
 * that nobody scrapes avoids both costs.
 */
final class MetricRoutes extends AllDirectives {
  private static final ContentType TEXT =
      ContentTypes.parse("text/plain; version=0.0.4; charset=UTF-8");

  /**
   * Matches the path prefix that becomes a request's Prometheus label. Clients choose the rest of
   * the path freely, so the full path would create an unbounded number of labels.
   */
  private static final Pattern ROUTE =
      Pattern.compile(
          "/mcp|/metrics|/v1/(tasks|work|schedules|groups|memory|sessions|locks|decisions|events)");

  private final MeshApi mesh;
  private final ActorSystem system;
  private volatile Optional<Prometheus> prometheus = Optional.empty();

  MetricRoutes(MeshApi mesh, ActorSystem system) {
    this.mesh = mesh;
    this.system = system;
  }

  Route route() {
    return concat(
        path(
            "metrics",
            () -> get(() -> complete(JsonResponses.json(200, Metric.json(mesh.metrics()))))),
        path("history", () -> reportAs(Report::history)),
        path("report", () -> reportAs(report -> report.json(true))));
  }

  private Route reportAs(Function<Report, JsonNode> form) {
    return get(
        () ->
            parameterMap(
                query ->
                    completeWithFuture(
                        JsonResponses.of(
                            () ->
                                report(query)
                                    .thenApply(it -> JsonResponses.json(200, form.apply(it)))))));
  }

  private CompletionStage<Report> report(Map<String, String> query) {
    Json.refuseUnknownParameters(query, Set.of("timeframe"));
    Duration timeframe = Json.duration("timeframe", query.getOrDefault("timeframe", "24h"));
    if (timeframe.compareTo(History.LONGEST) > 0) {
      throw Problem.invalid(
          "the timeframe %s is longer than a peer keeps its metrics; ask for up to 30d"
              .formatted(query.get("timeframe")));
    }
    return mesh.report(timeframe);
  }

  /** Returns the route that Prometheus scrapes. */
  Route scrape() {
    return get(
        () ->
            complete(
                HttpResponse.create()
                    .withEntity(TEXT, prometheus().scrape(mesh.metrics()).getBytes(UTF_8))));
  }

  private synchronized Prometheus prometheus() {
    if (prometheus.isEmpty()) {
      Prometheus created = new Prometheus();
      system.getWhenTerminated().thenRun(created::close);
      prometheus = Optional.of(created);
    }
    return prometheus.get();
  }

  /** Measures how long {@code inner} takes to answer. */
  Route timed(Route inner) {
    return extractRequest(request -> prometheus.map(it -> timed(request, inner, it)).orElse(inner));
  }

  private Route timed(HttpRequest request, Route inner, Prometheus times) {
    long startNanos = System.nanoTime();
    Matcher route = ROUTE.matcher(request.getUri().path());
    String label = route.lookingAt() ? route.group() : "other";
    return mapResponse(
        response -> {
          times.recordRequest(
              label,
              request.method().value(),
              response.status().intValue(),
              System.nanoTime() - startNanos);
          return response;
        },
        () -> inner);
  }
}
