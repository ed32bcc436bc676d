package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.json.Submission;
import dev.mesh.http.json.TaskJson;
import dev.mesh.http.scope.Admission;
import dev.mesh.http.scope.ValueRights;
import dev.mesh.http.values.Transfers;
import dev.mesh.http.workflows.AskedRepair;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.json.ForeignFields;
import dev.mesh.task.json.Requests;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The tools with which agents submit, follow, cancel and repair tasks. */
final class TaskTools {
  private TaskTools() {}

  /**
   * Returns the arguments that a submission must not ignore: those that the tool describes, all
   * other fields of a task, and those for which a task is refused. As in release 0.3, a misspelt
   * argument only gets a warning, unless the task would then start too early.
   */
  static Set<String> heeded(Set<String> described, ObjectNode arguments, Instant now) {
    Set<String> names = new HashSet<>(described);
    arguments
        .propertyStream()
        .filter(it -> !ForeignFields.isOwn(it, now) && !ForeignFields.isHarmlessTypo(it, now))
        .forEach(it -> names.add(it.getKey()));
    return names;
  }

  static CompletionStage<ObjectNode> submit(ToolCall call) {
    ObjectNode task =
        call.arguments.deepCopy().put("kind", call.text("kind").orElse(call.defaultKind()));
    task.remove("wait");
    call.agent.trace().ifPresent(it -> it.addTo(task));
    Duration wait = call.waitTime();
    return Submission.parse(
            Admission.withId(call.caller(), task), call.mesh.now(), call.mesh.tagUse())
        .admitted(call.admission, call.caller())
        .thenCompose(it -> {
          call.audit.about(it.task().id());
          return it.enqueue(call.tasks()).thenApply(call.audit::changedTo);
        })
        .thenCompose(accepted ->
            awaitAccepted(call.tasks(), accepted.submitted().view(), wait)
                .thenApply(view -> write(view, accepted.warning())));
  }

  private static ObjectNode write(TaskView task, Optional<String> warning) {
    ObjectNode answer = TaskJson.write(task);
    warning.ifPresent(it -> answer.withArrayProperty("warnings").add(it));
    return answer;
  }

  /**
   * Waits for the end of a task. If the wait fails, returns the task as it was accepted, so that
   * the agent still learns the task's id.
   */
  private static CompletionStage<TaskView> awaitAccepted(
      Tasks tasks, TaskView task, Duration wait) {
    return wait.isZero()
        ? CompletableFuture.completedStage(task)
        : tasks.await(task.id(), wait).exceptionally(failure -> task);
  }

  static CompletionStage<ObjectNode> status(ToolCall call) {
    return call.reach().readable(call.caller(), id(call)).thenCompose(id -> status(call, id));
  }

  private static CompletionStage<ObjectNode> status(ToolCall call, String id) {
    Optional<LargeValue> value = call.text("value").map(Transfers::named);
    if (value.isPresent()) {
      return call.tasks()
          .get(id)
          .thenCompose(it ->
              new ValueRights(call.mesh)
                  .checkRead(call.caller(), id, value.get())
                  .thenApply(allowed -> it))
          .thenCompose(it -> LargeParts.read(call, id, value.get(), TaskJson.brief(it)));
    } else if (call.arguments.hasNonNull("offset")) {
      throw Problem.invalid("'offset' has no 'value'; give that of payloadLarge or resultLarge");
    }
    return TaskJson.read(call.mesh, id, Optional.of(call.waitTime()));
  }

  static CompletionStage<ObjectNode> cancel(ToolCall call) {
    boolean ifOpen = call.arguments.path("ifOpen").asBoolean();
    return call.reach()
        .changeable(call.caller(), id(call))
        .thenCompose(id -> call.caller().callsTo(call.tasks()).cancel(id, ifOpen))
        .thenApply(TaskJson::write);
  }

  /** Carries out the repair with this action, or only plans it. */
  static CompletionStage<ObjectNode> repair(ToolCall call, String action) {
    ObjectNode fields = call.arguments.deepCopy().put("action", action).without("id");
    Requests.Repair asked = Wire.parse("a repair", fields, Requests.Repair.class);
    return AskedRepair.answer(call.tasks(), call.caller(), call.audit, id(call), asked);
  }

  static String id(ToolCall call) {
    return call.required("id", "fix-login");
  }
}
