package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.access.Role;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.json.JsonValues;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.TypedMemory;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.swarm.OutcomeCounts;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The tool {@code neural_patterns}. Despite its name, the tool only counts the outcomes that agents
 * report; see {@link OutcomeCounts}.
 */
final class OutcomeTool {
  private static final String NAMESPACE = "mesh.outcomes";
  private static final int MAX_LISTED = 100;

  /** The operation whose outcomes are those of the mesh's decisions, unless agents report any. */
  private static final String DECISIONS = "consensus_tracking";

  private OutcomeTool() {}

  static CompletionStage<ObjectNode> call(ToolCall call) {
    TypedMemory<OutcomeCounts> memory =
        TypedMemory.internal(call.mesh.memory(NAMESPACE), OutcomeCounts.class);
    String action = call.required("action", "analyze");
    if (action.equals("analyze") && call.text("operation").isEmpty()) {
      return list(memory.bytes(), call.text("after").orElse(""))
          .thenApply(json -> warnOfUnused(call, json, "outcome", "metadata"));
    }
    String operation = call.required("operation", "deploy");
    if (action.equals("learn")) {
      return memory
          .update(operation, OutcomeCounts.NONE, learn(call))
          .thenApply(counts -> write(operation, counts));
    }
    return memory
        .update(operation, OutcomeCounts.NONE, UnaryOperator.identity())
        .thenCompose(reported ->
            operation.equals(DECISIONS) && reported.total() == 0
                ? countDecisions(call)
                    .thenApply(counts ->
                        analyze(call, operation, counts)
                            .put("source", "the decisions that the mesh keeps"))
                : CompletableFuture.completedStage(analyze(call, operation, reported)))
        .thenApply(json -> warnOfUnused(call, json, "metadata"));
  }

  private static CompletionStage<OutcomeCounts> countDecisions(ToolCall call) {
    return call.mesh
        .decisions()
        .list()
        .thenApply(all ->
            new OutcomeCounts(
                all.stream()
                    .filter(it -> !it.isOpen())
                    .collect(
                        Collectors.groupingBy(
                            it -> "decision_" + it.status().name().toLowerCase(Locale.ROOT),
                            Collectors.counting())),
                ""));
  }

  /** Writes the counts, and singles out the outcome that the call asks about. */
  private static ObjectNode analyze(ToolCall call, String operation, OutcomeCounts counts) {
    ObjectNode json = write(operation, counts);
    call.text("outcome")
        .ifPresent(outcome -> {
          long count = counts.counts().getOrDefault(outcome, 0L);
          ObjectNode asked = json.putObject("outcome").put("name", outcome).put("count", count);
          if (counts.total() > 0) {
            asked.put("rate", (double) count / counts.total());
          }
          json.withArrayProperty("notes")
              .add(
                  "this call has recorded nothing; to record an outcome, use the action"
                      + " 'learn'");
        });
    return json;
  }

  private static ObjectNode warnOfUnused(ToolCall call, ObjectNode json, String... arguments) {
    for (String name : arguments) {
      if (call.arguments.has(name)) {
        json.withArrayProperty("warnings")
            .add(
                "the argument '%s' was ignored; to record it, use the action 'learn' with an 'operation'"
                    .formatted(name));
      }
    }
    return json;
  }

  private static UnaryOperator<OutcomeCounts> learn(ToolCall call) {
    call.beginChange(Role.WORK);
    String outcome = call.required("outcome", "success");
    return counts -> counts.add(outcome, call.content("metadata").map(Bytes::asUtf8).orElse(""));
  }

  private static CompletionStage<ObjectNode> list(Memory memory, String after) {
    return memory
        .list(new Listing.Query("", after, MAX_LISTED, Consistency.LINEARIZABLE))
        .thenApply(page -> {
          ObjectNode json = JsonResponses.object().put("more", page.more());
          if (page.more()) {
            json.put("after", page.entries().get(page.entries().size() - 1).key());
          }
          ArrayNode operations = json.putArray("operations");
          page.entries()
              .forEach(it ->
                  operations.add(
                      write(it.key(), JsonValues.read(it.entry().value(), OutcomeCounts.class))));
          return json;
        });
  }

  private static ObjectNode write(String operation, OutcomeCounts counts) {
    ObjectNode json =
        JsonResponses.object().put("operation", operation).put("reports", counts.total());
    ObjectNode outcomes = json.putObject("outcomes");
    counts
        .counts()
        .forEach((outcome, count) ->
            outcomes
                .putObject(outcome)
                .put("count", count)
                .put("rate", (double) count / counts.total()));
    counts
        .predict()
        .ifPresent(it ->
            json.putObject("prediction")
                .put("outcome", it.outcome())
                .put("rate", it.rate())
                .put(
                    "basis",
                    String.format(
                        Locale.ROOT,
                        "the most frequent outcome in %d reports; with 95%% confidence, its"
                            + " rate is %.2f to %.2f",
                        counts.total(),
                        it.low(),
                        it.high())));
    return counts.latestMetadata().isEmpty()
        ? json
        : json.put("latestMetadata", counts.latestMetadata());
  }
}
