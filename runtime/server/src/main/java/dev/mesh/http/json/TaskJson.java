package dev.mesh.http.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.json.Answers;
import dev.mesh.task.json.StepFields;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Writes tasks with {@link Wire}, and adds the few fields that no component holds. */
public final class TaskJson {

  private TaskJson() {}

  /**
   * Reads a task from the mesh, and writes it. Only a read without a wait has the payload and the
   * times: a caller that waits for the end wants the result, and may ask many times.
   */
  public static CompletionStage<ObjectNode> read(
      ServedPeer mesh, String id, Optional<Duration> wait) {
    Tasks tasks = mesh.tasks();
    CompletionStage<ObjectNode> task =
        wait.filter(it -> !it.isZero()).isPresent()
            ? tasks.await(id, wait.get()).thenApply(TaskJson::write)
            : tasks.describe(id, Duration.ZERO).thenApply(TaskJson::writeWithPayload);
    return task.thenCompose(json -> withTrueReason(mesh, json));
  }

  /** A ledger takes the agents that are gone or have left for busy workers. */
  private static CompletionStage<ObjectNode> withTrueReason(ServedPeer mesh, ObjectNode task) {
    return task.path("whyCode").asText().equals(Wire.text(WaitCode.BUSY_WORKERS))
        ? mesh.knownWorkersIfQuick()
            .thenApply(known -> known.flatMap(it -> it.whyWaiting(task.path("kind").asText())))
            .thenApply(why -> why.map(it -> task.put("why", it)).orElse(task))
        : CompletableFuture.completedStage(task);
  }

  private static ObjectNode writeWithPayload(TaskDetails task) {
    ObjectNode json = write(task.view(), task);
    return task.payload().isEmpty() ? json.put("payloadDropped", true) : json;
  }

  /** Writes a task of a list, which has no payload and no history. */
  public static ObjectNode writeListed(TaskDetails task) {
    return write(task.view(), task).without(List.of("history", "payload", "awaitedBy"));
  }

  /** Writes the state of a task, with its result and history. */
  public static ObjectNode write(TaskView view) {
    return write(view, view);
  }

  /** Begins with the id and the status, like the answer to a submission. */
  private static ObjectNode write(TaskView view, Record fields) {
    ObjectNode json = Wire.addTo(brief(view), fields);
    view.state()
        .ifPresent(
            it -> json.set("state", parseState(it).orElseGet(() -> json.textNode(it.asUtf8()))));
    view.warnings().forEach(it -> json.withArrayProperty("warnings").add(it));
    StepFields.toFields(view, json);
    return json;
  }

  /** Writes a task's id and status, as the answer to a submission. */
  public static ObjectNode brief(TaskView view) {
    return Wire.write(
        new Answers.Accepted(view.id(), view.status(), view.replaces(), view.supersededBy()));
  }

  /** Parses a published state; empty if it is not JSON. */
  public static Optional<JsonNode> parseState(Bytes state) {
    try {
      return Optional.of(Json.readTree(state.toArray())).filter(it -> !it.isMissingNode());
    } catch (Problem noJson) {
      return Optional.empty();
    }
  }
}
