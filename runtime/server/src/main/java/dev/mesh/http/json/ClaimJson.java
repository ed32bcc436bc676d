package dev.mesh.http.json;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.body.Json;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.replay.HistoryPage;
import dev.mesh.task.replay.StepClaims;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Writes claimed tasks as JSON, with their histories and the results of their predecessors. */
public final class ClaimJson {
  /** How many further pages of histories one answer may read for the results of predecessors. */
  private static final int MAX_PAGES = 16;

  private static final String ENDED_AFTER = StepNames.ENDED + StepNames.AFTER;

  private ClaimJson() {}

  /** Writes the tasks of one claim. Reads on where a history is cut among the predecessors. */
  public static CompletionStage<List<ObjectNode>> write(
      StepClaims claims, List<StepClaims.Run> runs) {
    return Stages.each(
        runs,
        run ->
            readOn(claims, run.task(), run.history(), MAX_PAGES / runs.size())
                .thenApply(history -> putPredecessors(write(run), history)));
  }

  private static ObjectNode write(StepClaims.Run run) {
    TaskClaims.Claimed task = run.task();
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    json.put("id", task.id()).put("kind", task.kind());
    Json.putBytes(json, "payload", task.payload());
    json.put("attempt", task.attempt()).put("token", task.token());
    task.deadline().ifPresent(time -> json.put("deadline", time.toString()));
    task.traceparent().ifPresent(span -> json.put("traceparent", span));
    task.tracestate().ifPresent(state -> json.put("tracestate", state));
    run.history().entries().forEach(entry -> add(entry, json.withArrayProperty("steps")));
    return run.history().isCut() ? json.put("moreSteps", true) : json;
  }

  /** Writes a page of a history. */
  public static ObjectNode write(HistoryPage page) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    ArrayNode steps = json.putArray("steps");
    page.entries().forEach(entry -> add(entry, steps));
    return json.put("moreSteps", page.isCut());
  }

  private static void add(Steps.Step entry, ArrayNode steps) {
    Json.putBytes(steps.addObject().put("name", entry.name()), "value", entry.result());
  }

  /** Predecessors end before the first run, so they come before every entry of the handler. */
  private static boolean mayLackPredecessors(HistoryPage history) {
    return history.isCut()
        && history.entries().stream()
            .noneMatch(it -> StepNames.authorOf(it.name()) == StepNames.Author.HANDLER);
  }

  /** A read that fails is no error, because the worker holds the task and can read on itself. */
  private static CompletionStage<HistoryPage> readOn(
      StepClaims claims, TaskClaims.Claimed task, HistoryPage known, int pages) {
    if (pages == 0 || !mayLackPredecessors(known)) {
      return CompletableFuture.completedStage(known);
    }
    return claims
        .read(task.id(), task.token(), known.entries().size())
        .thenCompose(next -> readOn(claims, task, join(known, next), pages - 1))
        .exceptionally(failure -> known);
  }

  private static HistoryPage join(HistoryPage first, HistoryPage next) {
    return new HistoryPage(
        Stream.concat(first.entries().stream(), next.entries().stream()).toList(), next.isCut());
  }

  private static ObjectNode putPredecessors(ObjectNode task, HistoryPage history) {
    Map<String, ObjectNode> byId = new LinkedHashMap<>();
    for (Steps.Step entry : history.entries()) {
      if (entry.name().startsWith(StepNames.AFTER)) {
        String id = entry.name().substring(StepNames.AFTER.length());
        byId.put(id, task.objectNode().put("id", id));
        Json.putBytes(byId.get(id), "result", entry.result());
      } else if (entry.name().startsWith(ENDED_AFTER)) {
        String id = entry.name().substring(ENDED_AFTER.length());
        byId.putIfAbsent(id, task.objectNode().put("id", id).put("error", entry.result().asUtf8()));
      }
    }
    byId.values().forEach(it -> task.withArrayProperty("predecessors").add(it));
    return mayLackPredecessors(history) ? task.put("morePredecessors", true) : task;
  }
}
