package dev.mesh.task.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.node.TestNode;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.testing.junit5.OpenTelemetryExtension;
import io.opentelemetry.sdk.trace.data.SpanData;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@Tag("lane2")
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
      assertSpansCarryErrors(tasks);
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
            .map(it ->
                "%s > %s %s"
                    .formatted(
                        names.getOrDefault(it.getParentSpanId(), ""),
                        it.getName(),
                        it.getStatus().getDescription())
                    .strip())
            .toList());
  }

  private static void assertSpansCarryErrors(Tasks tasks) {
    String trace = "6c".repeat(16);
    tasks.handle(
        "refund",
        steps -> {
          steps.sleep(Duration.ofMillis(1));
          return CompletableFuture.completedStage(
              steps.step(
                  "pay",
                  () -> {
                    throw new IOException("closed");
                  }));
        });
    Task task = Task.of("refund").traceparent("00-%s-%s-01".formatted(trace, "2".repeat(16)));
    assertThrows(CompletionException.class, tasks.submit(task).toCompletableFuture()::join);

    List<SpanData> failed =
        TELEMETRY.getSpans().stream()
            .filter(it -> it.getTraceId().equals(trace) && !it.getEvents().isEmpty())
            .toList();
    assertEquals(
        List.of("step pay", "run refund"), failed.stream().map(SpanData::getName).toList());
    for (SpanData span : failed) {
      assertEquals(
          "java.io.IOException", span.getAttributes().get(AttributeKey.stringKey("error.type")));
      assertEquals(
          "closed",
          span.getEvents().get(0).getAttributes().get(AttributeKey.stringKey("exception.message")));
    }
  }
}
