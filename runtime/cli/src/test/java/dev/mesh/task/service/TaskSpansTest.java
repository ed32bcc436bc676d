package dev.mesh.task.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.node.TestNode;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.testing.junit5.OpenTelemetryExtension;
import io.opentelemetry.sdk.trace.data.SpanData;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class TaskSpansTest {
  private static final String TRACE = "5b".repeat(16);

  @RegisterExtension
  static final OpenTelemetryExtension TELEMETRY = OpenTelemetryExtension.create();

  @Test
  void waitsAttemptsAndStepsBelongToTheSubmittersTrace(@TempDir Path folder) throws Exception {
    try (TestNode node = TestNode.start(folder, "")) {
      Tasks tasks = node.mesh().tasks();
      tasks.handle(
          "order",
          context -> {
            byte[] receipt = context.step("charge", () -> new byte[1]);
            return context.attempt() == 1
                ? CompletableFuture.failedStage(new IOException("try again"))
                : CompletableFuture.completedStage(receipt);
          });
      Task task = Task.of("order").retries(1);
      Span caller =
          Span.wrap(
              SpanContext.createFromRemoteParent(
                  TRACE,
                  "2".repeat(16),
                  TraceFlags.getSampled(),
                  TraceState.builder().put("shop", "7").build()));
      Span request =
          TELEMETRY
              .getOpenTelemetry()
              .getTracer("shop")
              .spanBuilder("request")
              .setParent(Context.root().with(caller))
              .startSpan();
      Context.root()
          .with(request)
          .wrap(() -> tasks.submit(task))
          .call()
          .toCompletableFuture()
          .join();
      request.end();

      assertTrue(
          tasks.enqueue(task).toCompletableFuture().join().existing(),
          "the trace does not make it another task");
    }

    // The peers of other tests report to the same global instance.
    List<SpanData> spans =
        TELEMETRY.getSpans().stream().filter(it -> it.getTraceId().equals(TRACE)).toList();
    spans.forEach(it -> assertEquals("7", it.getSpanContext().getTraceState().get("shop")));
    Map<String, String> names =
        spans.stream().collect(Collectors.toMap(SpanData::getSpanId, SpanData::getName));
    assertEquals(
        List.of(
            "request > wait order",
            "run order > step charge",
            "request > run order try again",
            "request > wait order",
            "request > run order",
            "> request"),
        spans.stream()
            .map(
                it ->
                    "%s > %s %s"
                        .formatted(
                            names.getOrDefault(it.getParentSpanId(), ""),
                            it.getName(),
                            it.getStatus().getDescription())
                        .strip())
            .toList());
  }
}
