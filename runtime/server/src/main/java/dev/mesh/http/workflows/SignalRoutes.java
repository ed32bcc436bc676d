package dev.mesh.http.workflows;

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
import dev.mesh.task.Tasks;
import dev.mesh.task.calls.BriefReads;
import dev.mesh.task.calls.ReplyReads;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.json.Answers;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.json.Requests;
import dev.mesh.task.json.SignalFields;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.TypeFields;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;

/** The routes that signal a task, ask it for a reply, or start it with a signal. */
public record SignalRoutes(
    ServedPeer mesh, Duration maxWait, Inliner inliner, Admission admission) {
  private static final Pattern DELIVERY = Pattern.compile("[A-Za-z0-9._-]{1,64}");

  public List<Route> routes() {
    ScopeRule changes = new Reach(mesh).changes();
    return List.of(
        Route.post("/v1/tasks/{id}/signals/{name}", this::signal)
            .taking("id", "wait", TypeFields.WITH_TYPES, SignalFields.WITH_HEADERS)
            .scoped(changes),
        Route.get("/v1/tasks/{id}/signals/{name}/reply", this::readReply)
            .taking("id")
            .scoped(new Reach(mesh).reads()),
        Route.post("/v1/tasks/{id}/signals/{name}/start", this::signalOrStart)
            .taking("id", "wait", NewTask.WITH_HEADERS, SignalFields.WITH_HEADERS)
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
    OutgoingSignal signal = signalOf(call, Task.checkId(call.path("id")), Bytes.wrap(value));
    Optional<Duration> wait = call.waitUpTo(maxWait);
    if (wait.isPresent()) {
      return replies()
          .sendRequest(signal.id(signalId(call)))
          .thenApply(call.audit()::changedTo)
          .thenCompose(sent -> awaitReply(call, signal, wait.get(), factsOf(sent)));
    }
    boolean isBrief = call.prefersMinimal() && signal.id().isPresent();
    return mesh.tasks()
        .send(signal, isBrief)
        .thenCompose(sent ->
            isBrief ? minimal(signal, factsOf(sent)) : whole(call, signal, sent, factsOf(sent)));
  }

  private static OutgoingSignal signalOf(Call call, String taskId, Bytes value) {
    call.parameter("id").ifPresent(it -> call.audit().detail("signalId", it));
    Optional<String> headers = call.header(SignalFields.HEADERS);
    if (call.flag(SignalFields.WITH_HEADERS).orElse(false) && headers.isEmpty()) {
      throw Problem.invalid(
          "the request has %s, but no header %s; send that header, and let each proxy pass it on"
              .formatted(SignalFields.WITH_HEADERS, SignalFields.HEADERS));
    }
    OutgoingSignal signal =
        OutgoingSignal.of(taskId, call.path("name"), value)
            .headers(headers.map(SignalFields::readHeaders).orElse(Map.of()));
    return call.parameter("id")
        .map(signal::id)
        .or(() -> call.header(SignalFields.DELIVERY).map(it -> signal.delivery(checkDelivery(it))))
        .orElse(signal);
  }

  private static String checkDelivery(String token) {
    if (!DELIVERY.matcher(token).matches()) {
      throw Problem.invalid(
          "the header %s is '%.100s'; use 1 to 64 letters, digits, '.', '_' or '-'"
              .formatted(SignalFields.DELIVERY, token));
    }
    return token;
  }

  /** Returns the fields that each form of the answer has. */
  private static ObjectNode factsOf(Tasks.Signalled sent) {
    ObjectNode facts = JsonResponses.object();
    return sent.isRepeat() ? facts.put(SignalFields.REPEAT, true) : facts;
  }

  private static CompletionStage<Response> minimal(OutgoingSignal signal, ObjectNode facts) {
    ObjectNode json = JsonResponses.object().put("id", signal.taskId()).setAll(facts);
    return CompletableFuture.completedStage(JsonResponses.ok(json));
  }

  private CompletionStage<Response> whole(
      Call call, OutgoingSignal signal, Tasks.Signalled sent, ObjectNode facts) {
    ObjectNode json = TaskJson.write(sent.view()).setAll(facts);
    if (sent.isRepeat() && signal.id().isEmpty()) {
      json.withArrayProperty("warnings")
          .add(SignalFields.warningOfRepeat(signal.taskId(), signal.name()));
    }
    return inliner.answer(call, 200, json);
  }

  private ReplyReads replies() {
    return (ReplyReads) mesh.tasks();
  }

  private CompletionStage<Response> awaitReply(
      Call call, OutgoingSignal request, Duration wait, ObjectNode facts) {
    return replies()
        .awaitReply(request, wait)
        .thenCompose(reply -> replied(call, request.taskId(), reply, facts));
  }

  private CompletionStage<Response> readReply(Call call) {
    OutgoingSignal earlier =
        OutgoingSignal.of(call.path("id"), call.path("name"), Bytes.EMPTY).id(signalId(call));
    return awaitReply(call, earlier, Duration.ZERO, JsonResponses.object());
  }

  private static String signalId(Call call) {
    return call.parameter("id")
        .orElseThrow(() ->
            Problem.invalid(
                "the signal has no id; add one like ?id=r1, so that a repeated call counts once"));
  }

  private CompletionStage<Response> replied(
      Call call, String id, Optional<Bytes> reply, ObjectNode facts) {
    return reply.isPresent()
        ? CompletableFuture.completedStage(
            JsonResponses.ok(Wire.write(new Answers.Replied(id, reply)).<ObjectNode>setAll(facts)))
        : (call.prefersMinimal() ? BriefReads.glance(mesh.tasks(), id) : mesh.tasks().get(id))
            .thenCompose(
                task -> inliner.answer(call, 202, facts.<ObjectNode>setAll(TaskJson.write(task))));
  }

  private CompletionStage<Response> signalOrStart(Call call) {
    Requests.SignalOrStart asked =
        Wire.parse("a signal with a task", call.json(), Requests.SignalOrStart.class);
    Task task =
        new Submission(taskOf(call, asked.task()), false, Optional.empty()).tracedBy(call).task();
    return admission
        .admit(call.caller(), task)
        .thenCompose(admitted ->
            checkValue(call.withPath("id", task.id()), asked.value())
                .thenCompose(any -> signalOrStart(call, admitted, asked)));
  }

  private CompletionStage<Response> signalOrStart(
      Call call, Task task, Requests.SignalOrStart asked) {
    OutgoingSignal signal = signalOf(call, task.id(), asked.value()).id(signalId(call));
    Optional<Duration> wait = call.waitUpTo(maxWait);
    boolean isBrief = call.prefersMinimal() || wait.isPresent();
    return mesh.tasks()
        .sendOrStart(task, signal, isBrief)
        .thenApply(call.audit()::changedTo)
        .thenCompose(sent -> {
          ObjectNode facts = factsOf(sent).put("existing", sent.existing());
          if (wait.isPresent()) {
            // Generated clients read each answer of this route as a task, which needs a status.
            facts.put("status", sent.view().status().text());
            return awaitReply(call, signal, wait.get(), facts);
          }
          return isBrief ? minimal(signal, facts) : whole(call, signal, sent, facts);
        });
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
