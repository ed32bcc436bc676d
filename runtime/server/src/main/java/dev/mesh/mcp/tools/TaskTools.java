package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.json.TaskJson;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The tools with which agents submit, follow and cancel tasks. */
final class TaskTools {
  /**
   * The default task kind. No peer has a handler for this kind, so such tasks wait for an agent.
   */
  static final String AGENT_KIND = "agent";

  private TaskTools() {}

  static CompletionStage<ObjectNode> submit(ToolCall call) {
    ObjectNode task =
        call.arguments
            .deepCopy()
            .retain(TaskJson.FIELDS)
            .put("kind", call.text("kind").orElse(AGENT_KIND));
    Duration wait = call.waitTime();
    return call.tasks()
        .enqueue(TaskJson.parse(task, call.mesh.now()))
        .thenCompose(submitted -> awaitAccepted(call.tasks(), submitted.view(), wait))
        .thenApply(TaskJson::write);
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
    return TaskJson.read(call.tasks(), id(call), Optional.of(call.waitTime()));
  }

  static CompletionStage<ObjectNode> cancel(ToolCall call) {
    return call.tasks().cancel(id(call)).thenApply(TaskJson::write);
  }

  static String id(ToolCall call) {
    return call.required("id", "fix-login");
  }
}
