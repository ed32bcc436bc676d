package dev.mesh.http.workflows;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.Submission;
import dev.mesh.http.json.TaskJson;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.http.scope.Admission;
import dev.mesh.http.scope.Reach;
import dev.mesh.http.scope.ValueRights;
import dev.mesh.http.values.Inliner;
import dev.mesh.protocols.Bytes;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Task;
import dev.mesh.task.calls.BriefReads;
import dev.mesh.task.calls.ReplyReads;
import dev.mesh.task.json.Answers;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.json.Requests;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.TypeFields;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The routes that signal a task, ask it for a reply, or start it with a signal. */
public record SignalRoutes(
    ServedPeer mesh, Duration maxWait, Inliner inliner, Admission admission) {
  public List<Route> routes() {
    ScopeRule changes = new Reach(mesh).changes();
    return List.of(
        Route.post("/v1/tasks/{id}/signals/{name}", this::signal)
            .taking("id", "wait", TypeFields.WITH_TYPES)
            .scoped(changes),
        Route.get("/v1/tasks/{id}/signals/{name}/reply", this::readReply)
            .taking("id")
            .scoped(new Reach(mesh).reads()),
        Route.post("/v1/tasks/{id}/signals/{name}/start", this::signalOrStart)
            .taking("id", NewTask.WITH_HEADERS)
            .scoped(ScopeRule.IN_HANDLER));
  }

  private CompletionStage<?> checkValue(Call call, Bytes value) {
    return new ValueRights(mesh).checkUse(call.caller(), call.path("id"), value);
  }

  private CompletionStage<Response> signal(Call call) {
    byte[] value =
        call.flag(TypeFields.WITH_TYPES).orElse(false)
            ? Wire.parse("a signal with types", call.json(), Requests.Signal.class)
                .value()
                .toArray()
            : call.body();
    return checkValue(call, Bytes.wrap(value)).thenCompose(any -> signal(call, value));
  }

  private CompletionStage<Response> signal(Call call, byte[] value) {
    String id = Task.checkId(call.path("id"));
    String name = call.path("name");
    Optional<Duration> wait = call.waitUpTo(maxWait);
    if (wait.isPresent()) {
      return ((ReplyReads) mesh.tasks())
          .requestForClient(id, name, signalId(call), value, wait.get())
          .thenCompose(reply -> replied(call, id, reply));
    }
    if (call.prefersMinimal() && call.parameter("id").isPresent()) {
      return mesh.tasks()
          .postSignal(id, name, signalId(call), value)
          .thenApply(done -> JsonResponses.ok(minimal(id)));
    }
    return call.parameter("id")
        .map(signalId -> mesh.tasks().queueSignal(id, name, signalId, value))
        .orElseGet(() -> mesh.tasks().signal(id, name, value))
        .thenCompose(task -> inliner.answer(call, 200, TaskJson.write(task)));
  }

  private CompletionStage<Response> readReply(Call call) {
    String id = call.path("id");
    return ((ReplyReads) mesh.tasks())
        .readReply(id, call.path("name"), signalId(call))
        .thenCompose(reply -> replied(call, id, reply));
  }

  private static ObjectNode minimal(String id) {
    return JsonNodeFactory.instance.objectNode().put("id", id);
  }

  private static String signalId(Call call) {
    return call.parameter("id")
        .orElseThrow(
            () ->
                Problem.invalid(
                    "the signal has no id; add one like ?id=r1, so that a repeated call counts once"));
  }

  private CompletionStage<Response> replied(Call call, String id, Optional<Bytes> reply) {
    return reply.isPresent()
        ? CompletableFuture.completedStage(
            JsonResponses.ok(Wire.write(new Answers.Replied(id, reply))))
        : (call.prefersMinimal() ? BriefReads.glance(mesh.tasks(), id) : mesh.tasks().get(id))
            .thenCompose(task -> inliner.answer(call, 202, TaskJson.write(task)));
  }

  private CompletionStage<Response> signalOrStart(Call call) {
    Requests.SignalOrStart asked =
        Wire.parse("a signal with a task", call.json(), Requests.SignalOrStart.class);
    Task task =
        new Submission(taskOf(call, asked.task()), false, Optional.empty()).tracedBy(call).task();
    return admission
        .admit(call.caller(), task)
        .thenCompose(
            admitted ->
                checkValue(call.withPath("id", task.id()), asked.value())
                    .thenCompose(any -> signalOrStart(call, admitted, asked)));
  }

  private CompletionStage<Response> signalOrStart(
      Call call, Task task, Requests.SignalOrStart asked) {
    if (call.prefersMinimal()) {
      return mesh.tasks()
          .postSignalOrStart(task, call.path("name"), signalId(call), asked.value().toArray())
          .thenApply(existing -> JsonResponses.ok(minimal(task.id()).put("existing", existing)));
    }
    return mesh.tasks()
        .signalOrStart(task, call.path("name"), signalId(call), asked.value().toArray())
        .thenCompose(
            it ->
                inliner.answer(
                    call, 200, TaskJson.write(it.view()).put("existing", it.existing())));
  }

  private Task taskOf(Call call, ObjectNode json) {
    Optional<String> stated = JsonFields.text(json, "id").map(any -> NewTask.idOf(json));
    Task task = NewTask.parse(json.put("id", call.path("id")), mesh.now());
    if (stated.isPresent() && !stated.get().equals(task.id())) {
      throw Problem.invalid(
          "the task has the id '%.200s', and the path '%s'; leave the task's id out"
              .formatted(stated.get(), task.id()));
    }
    return task;
  }
}
