package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.EventJson;
import dev.mesh.metrics.Metric;
import dev.mesh.operator.Operator;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.JsonFields;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The tools that watch and tune the peers. */
final class MeshTools {
  private MeshTools() {}

  static CompletionStage<ObjectNode> monitor(ToolCall call) {
    Duration interval =
        call.limited(call.duration("interval", TimeUnit.MILLISECONDS).orElse(Duration.ZERO));
    Set<Metric> wanted = wanted(call.texts("metrics"));
    long since = call.mesh.events().latestId();
    return CompletableFuture.completedStage(call.mesh)
        .thenComposeAsync(
            ServedPeer::measure,
            CompletableFuture.delayedExecutor(
                interval.toMillis(), TimeUnit.MILLISECONDS, Thread::startVirtualThread))
        .thenApplyAsync(
            measured -> {
              Map<Metric, Double> values = new TreeMap<>(measured.values());
              values.keySet().retainAll(wanted);
              ObjectNode json =
                  JsonResponses.object()
                      .put("peer", call.mesh.health().peer())
                      .put("interval", interval.toString());
              json.putArray("events")
                  .addAll(
                      call.mesh.events().after(since).events().stream()
                          .map(EventJson::write)
                          .toList());
              return json.set("metrics", Metric.json(values));
            },
            Thread::startVirtualThread);
  }

  /**
   * Returns the metrics whose names contain any of {@code words}, or all metrics if {@code words}
   * is empty.
   */
  private static Set<Metric> wanted(List<String> words) {
    Set<Metric> wanted = EnumSet.noneOf(Metric.class);
    for (String word : words.stream().flatMap(it -> Stream.of(it.split(","))).toList()) {
      List<Metric> found = Stream.of(Metric.values()).filter(it -> it.isNamed(word)).toList();
      if (found.isEmpty()) {
        throw Problem.invalid(
            "there is no metric '%s'; use a part of one of these names: %s"
                .formatted(word, Stream.of(Metric.values()).map(Metric::path).toList()));
      }
      wanted.addAll(found);
    }
    return words.isEmpty() ? EnumSet.allOf(Metric.class) : wanted;
  }

  static CompletionStage<ObjectNode> optimize(ToolCall call) {
    return call.mesh
        .operate(Operator::optimize)
        .thenApply(changes -> {
          ObjectNode json = JsonResponses.object();
          changes.forEach(json.putArray("changes")::add);
          return json;
        });
  }

  static CompletionStage<ObjectNode> report(ToolCall call) {
    Duration timeframe =
        JsonFields.duration(call.arguments, "timeframe").orElse(Duration.ofDays(1));
    boolean isDetailed = !call.text("format").orElse("summary").equals("summary");
    return call.mesh.report(timeframe).thenApply(report -> report.json(isDetailed));
  }
}
