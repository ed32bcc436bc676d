package dev.mesh.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.LineSplitter;
import dev.mesh.http.json.ExtraFields;
import dev.mesh.http.json.TaskJson;
import dev.mesh.persistence.Errors;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.OverflowStrategy;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.apache.pekko.util.ByteStringBuilder;

/**
 * Submits tasks that arrive as NDJSON, one on each line, and answers with one line for each task in
 * the same order. An invalid line is answered with an error object; the other tasks are still
 * submitted. Blank lines are skipped.
 *
 * <p>Lines are submitted in bounded batches, one batch at a time, which slows down a client that
 * sends faster than the mesh accepts. Some clients read no answers until they have sent everything,
 * so a bounded buffer keeps the answers for them. When the buffer is full, the server stops
 * reading.
 */
final class TaskLines {
  private static final Duration BATCH_DELAY = Duration.ofMillis(20);
  private static final int MAX_BUFFERED_ANSWERS = 512;

  private final Tasks tasks;
  private final HttpSettings settings;

  TaskLines(Tasks tasks, HttpSettings settings) {
    this.tasks = tasks;
    this.settings = settings;
  }

  /** Returns the flow from chunks of the request to chunks of the answer. */
  Flow<ByteString, ByteString, NotUsed> flow() {
    int maxLine = Math.toIntExact(settings.maxBody());
    return Flow.of(ByteString.class)
        .concat(Source.single(ByteString.fromString("\n")))
        .statefulMapConcat(() -> new LineSplitter(maxLine)::feed)
        .map(TaskLines::read)
        .groupedWeightedWithin(
            settings.batchBytes(), settings.batchTasks(), line -> (long) line.size(), BATCH_DELAY)
        .mapAsync(1, batch -> Errors.contain(() -> submit(batch)))
        .buffer(MAX_BUFFERED_ANSWERS, OverflowStrategy.backpressure());
  }

  private static Line read(LineSplitter.Line line) {
    try {
      Bytes json =
          line.content()
              .orElseThrow(
                  () ->
                      new Problem(
                          413, "too-large", "the line is longer than mesh.http.max-body allows"));
      ExtraFields.Submission sent = Errors.contain(() -> ExtraFields.parse(json.toArray()));
      return new Line(line.number(), json.length(), Optional.of(sent), null);
    } catch (RuntimeException e) {
      return new Line(line.number(), 0, Optional.empty(), Problem.of(e));
    }
  }

  private CompletionStage<ByteString> submit(List<Line> batch) {
    List<Task> valid = batch.stream().flatMap(line -> line.task().stream()).toList();
    return tasks.enqueueAll(valid).thenApply(outcomes -> answers(batch, outcomes));
  }

  private static ByteString answers(List<Line> batch, List<Tasks.Outcome> outcomes) {
    Iterator<Tasks.Outcome> next = outcomes.iterator();
    ByteStringBuilder answers = new ByteStringBuilder();
    for (Line line : batch) {
      ObjectNode answer =
          line.task().isPresent() ? answer(line, next.next()) : refusal(line, line.problem());
      answers.putBytes(Json.bytes(answer)).putByte((byte) '\n');
    }
    return answers.result();
  }

  private static ObjectNode answer(Line line, Tasks.Outcome outcome) {
    return outcome
        .submitted()
        .map(submitted -> line.sent().orElseThrow().warnIn(TaskJson.brief(submitted.view())))
        .orElseGet(() -> refusal(line, Problem.of(outcome.refusal().orElseThrow())));
  }

  private static ObjectNode refusal(Line line, Problem problem) {
    ObjectNode json = problem.json().put("line", line.number());
    line.task().ifPresent(task -> json.put("id", task.id()));
    return json;
  }

  /**
   * A line of the request.
   *
   * @param problem why the line has no task; null if the line is a valid task
   */
  private record Line(
      long number, int size, Optional<ExtraFields.Submission> sent, Problem problem) {
    Optional<Task> task() {
      return sent.map(ExtraFields.Submission::task);
    }
  }
}
