package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.alerts.Sight;
import dev.mesh.client.operator.Alerts;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.http.wire.Exchange;
import dev.mesh.metrics.History;
import dev.mesh.metrics.Metric;
import dev.mesh.metrics.Prometheus;
import dev.mesh.metrics.Report;
import dev.mesh.protocols.Bytes;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.KeySpace;
import dev.mesh.task.TaskCounts;
import dev.mesh.wire.JsonFields;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The routes {@code /v1/metrics}, {@code /v1/history}, {@code /v1/report} and {@code /metrics}. The
 * first request for {@code /metrics} loads Micrometer and starts the timing of requests, so a peer
 * that nobody scrapes avoids both costs.
 */
final class MetricRoutes implements AutoCloseable {
  private static final String TEXT = "text/plain; version=0.0.4; charset=UTF-8";

  /**
   * Matches the path prefix that becomes a request's Prometheus label. Clients choose the rest of
   * the path freely, so the full path would create an unbounded number of labels.
   */
  private static final Pattern ROUTE =
      Pattern.compile(
          "/mcp|/metrics|/v1/(tasks|work|schedules|groups|memory|sessions|locks|decisions|events)");

  private static final Set<String> METHODS =
      Set.of("GET", "HEAD", "POST", "PUT", "DELETE", "PATCH", "OPTIONS");

  private final ServedPeer mesh;
  private final Executor threads;
  private volatile Optional<Prometheus> prometheus = Optional.empty();

  /**
   * @param threads runs the work that would hold up an event loop
   */
  MetricRoutes(ServedPeer mesh, Executor threads) {
    this.mesh = mesh;
    this.threads = threads;
  }

  List<Route> routes() {
    return List.of(
        Route.get(
            "/v1/metrics",
            call -> mesh.measure().thenApply(it -> JsonResponses.ok(Metric.json(it.values())))),
        reportAs("/v1/history", Report::history),
        reportAs("/v1/report", report -> report.json(true)),
        Route.get("/metrics", call -> call.sight().isAll() ? scrape() : scrapeTeam(call.sight()))
            .scoped(ScopeRule.FILTERED));
  }

  private Route reportAs(String path, Function<Report, JsonNode> form) {
    return Route.get(
            path,
            call -> report(call).thenApplyAsync(it -> JsonResponses.ok(form.apply(it)), threads))
        .taking("timeframe");
  }

  private CompletionStage<Report> report(Call call) {
    String text = call.parameter("timeframe").orElse("24h");
    Duration timeframe = JsonFields.duration("timeframe", text);
    if (timeframe.compareTo(History.LONGEST) > 0) {
      throw Problem.invalid(
          "the timeframe %.100s is longer than a peer keeps its metrics; ask for up to 30d"
              .formatted(text));
    }
    return mesh.report(timeframe);
  }

  private CompletionStage<Response> scrape() {
    CompletionStage<Optional<TaskCounts>> counts = mesh.countsIfQuick();
    CompletionStage<Alerts> alerts = mesh.alerts(Sight.ALL);
    CompletionStage<Optional<KeySpace>> space = mesh.keySpaceIfQuick();
    return CompletableFuture.completedStage(mesh)
        .thenComposeAsync(ServedPeer::measure, threads)
        .thenCompose(measured ->
            space.thenCompose(keys ->
                counts.thenCombineAsync(
                    alerts,
                    (it, raised) -> prometheus().scrape(measured, it, keys, raised),
                    threads)))
        .thenApply(text -> Response.of(200, TEXT, Bytes.utf8(text)));
  }

  private CompletionStage<Response> scrapeTeam(Sight team) {
    CompletionStage<Optional<TaskCounts>> counts =
        mesh.countsIfQuick().thenApply(all -> all.map(team::narrow));
    CompletionStage<Alerts> alerts = mesh.alerts(team);
    return mesh.workersIfQuick()
        .thenApply(known ->
            known.map(all -> all.demands().stream().filter(it -> team.has(it.kind())).toList()))
        .thenCompose(demands ->
            counts.thenCombineAsync(
                alerts, (it, raised) -> Prometheus.scrapeWork(it, demands, raised), threads))
        .thenApply(text -> Response.of(200, TEXT, Bytes.utf8(text)));
  }

  private synchronized Prometheus prometheus() {
    if (prometheus.isEmpty()) {
      prometheus = Optional.of(new Prometheus());
    }
    return prometheus.get();
  }

  @Override
  public synchronized void close() {
    prometheus.ifPresent(Prometheus::close);
  }

  /** Measures how long {@code handler} takes to answer. */
  CompletionStage<Response> timed(
      Exchange exchange, Function<Exchange, CompletionStage<Response>> handler) {
    if (prometheus.isEmpty()) {
      return handler.apply(exchange);
    }
    long startNanos = System.nanoTime();
    Matcher route = ROUTE.matcher(exchange.target());
    String label = route.lookingAt() ? route.group() : "other";
    String method = METHODS.contains(exchange.method()) ? exchange.method() : "other";
    return CompletableFuture.completedFuture(exchange)
        .thenCompose(handler)
        .exceptionally(JsonResponses::problem)
        .whenComplete((response, never) ->
            prometheus
                .orElseThrow()
                .recordRequest(label, method, response.status(), System.nanoTime() - startNanos));
  }
}
