package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonFields;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.TaskJson;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The tools with which agents submit, claim and finish tasks. */
final class TaskTools {
  /**
   * The default task kind. No peer has a handler for this kind, so such tasks wait for an agent.
   */
  private static final String AGENT_KIND = "agent";

  private TaskTools() {}

  static CompletionStage<ObjectNode> submit(ToolCall call) {
    ObjectNode task =
        call.arguments
            .deepCopy()
            .retain(TaskJson.FIELDS)
            .put("kind", call.text("kind").orElse(AGENT_KIND));
    Duration wait = call.waitTime();
    return call.tasks()
        .enqueue(TaskJson.parse(task))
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
    return call.tasks().await(id(call), call.waitTime()).thenApply(TaskJson::write);
  }

  private static String id(ToolCall call) {
    return call.required("id", "fix-login");
  }

  static CompletionStage<ObjectNode> ready(ToolCall call) {
    CompletionStage<Optional<String>> session =
        call.mayHoldLease()
            ? call.session().thenApply(Optional::of)
            : CompletableFuture.completedStage(Optional.empty());
    return session
        .thenCompose(own -> call.tasks().claims().ready(Set.copyOf(call.texts("kinds")), own))
        .thenApply(
            tasks -> {
              ObjectNode json = JsonResponses.object();
              write(tasks.ready(), json.putArray("ready"));
              write(tasks.held(), json.putArray("yours"));
              return json;
            });
  }

  private static void write(List<TaskClaims.Preview> tasks, ArrayNode json) {
    tasks.forEach(
        task ->
            json.addObject()
                .put("id", task.id())
                .put("kind", task.kind())
                .put("priority", task.priority())
                .put("preview", task.payload().asUtf8()));
  }

  static CompletionStage<ObjectNode> claim(ToolCall call) {
    Set<String> kinds =
        call.texts("kinds").isEmpty() ? Set.of(AGENT_KIND) : Set.copyOf(call.texts("kinds"));
    return call.session()
        .thenApply(
            session ->
                new TaskClaims.Claim(
                    call.name(),
                    kinds,
                    Set.copyOf(call.texts("capabilities")),
                    call.text("id"),
                    1,
                    call.waitTime(),
                    call.agent.lease(),
                    Optional.of(session)))
        .thenCompose(call.tasks().claims()::claim)
        .thenCompose(
            tasks -> {
              ObjectNode json = JsonResponses.object().put("claimed", !tasks.isEmpty());
              return tasks.isEmpty()
                  ? whyNone(call, kinds).thenApply(why -> json.put("why", why))
                  : CompletableFuture.completedStage(
                      json.<ObjectNode>set("task", TaskJson.writeClaimed(tasks).get(0)));
            });
  }

  private static CompletionStage<String> whyNone(ToolCall call, Set<String> kinds) {
    if (call.text("id").isEmpty()) {
      return CompletableFuture.completedStage(
          "no task of the kinds %s is ready for you; call again with 'wait', or see task_ready"
              .formatted(kinds));
    }
    return call.tasks()
        .get(id(call))
        .thenApply(
            task ->
                switch (task.status()) {
                  case QUEUED -> "the task is not ready: " + task.why().orElse("it waits");
                  case AWARDED, RUNNING ->
                      "'%s' has the task; choose another one".formatted(task.peer().orElseThrow());
                  default -> "the task has ended as " + task.status().text();
                });
  }

  static CompletionStage<ObjectNode> complete(ToolCall call) {
    String id = id(call);
    long token = JsonFields.number(call.arguments, "token").orElseThrow();
    Optional<Bytes> result = call.content("result");
    Optional<String> error = call.text("error");
    if (result.isPresent() == error.isPresent()) {
      throw Problem.invalid("give either 'result', or 'error' if you could not do the task");
    }
    TaskClaims claims = call.tasks().claims();
    return call.agent
        .caller()
        .checkHolds(call.tasks(), id, token)
        .thenCompose(
            held ->
                error.isPresent()
                    ? claims.fail(id, token, error.get())
                    : claims.complete(id, token, result.get().toArray()))
        .thenApply(TaskJson::write);
  }
}
