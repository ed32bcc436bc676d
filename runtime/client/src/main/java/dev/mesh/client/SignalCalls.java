package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.modules.ProcessCompat;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.json.Answers;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.json.Requests;
import dev.mesh.task.json.SignalFields;
import dev.mesh.wire.Refusal;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import org.apiguardian.api.API;

/** The routes of signals and replies. Each call is safe to repeat. Thread-safe. */
@API(status = API.Status.INTERNAL)
public record SignalCalls(TaskCalls tasks) {
  public SignalCalls(MeshClient client) {
    this(new TaskCalls(client));
  }

  /** Returns whether an answer says that the task had the signal already. */
  public static boolean isRepeat(JsonNode answer) {
    return answer.path(SignalFields.REPEAT).asBoolean();
  }

  public Reply<TaskView> send(OutgoingSignal signal) {
    return tasks.view(deliver(signal.safeToRepeat(), false));
  }

  /** Sends a signal with an id, and does not ask for the task. Returns false for a repeat. */
  public boolean post(OutgoingSignal signal) {
    return !isRepeat(deliver(signal, true));
  }

  private JsonNode deliver(OutgoingSignal signal, boolean isBrief) {
    return tasks
        .client()
        .postValue(
            target(signal, ""), stored(signal).value(), Duration.ZERO, headersOf(signal, isBrief));
  }

  /** Uploads the value of a signal if it is large. */
  public OutgoingSignal stored(OutgoingSignal signal) {
    return signal.value(tasks.values().store(signal.taskId(), Optional.empty(), signal.value()));
  }

  /** Queues a signal, and waits for the reply. If the wait is over, the JSON is the task. */
  public Reply<Answers.Replied> request(OutgoingSignal request, Duration wait) {
    return poll(stored(request), wait, false);
  }

  /** Does the same for a signal from {@link #stored}, and does not ask for the steps. */
  public Optional<Bytes> requestStored(OutgoingSignal request, Duration wait) {
    return poll(request, wait, true).value().reply();
  }

  private Reply<Answers.Replied> poll(OutgoingSignal request, Duration wait, boolean isBrief) {
    String path = target(request, "") + "&wait=";
    Map<String, String> headers = headersOf(request, isBrief);
    try {
      return TaskCalls.poll(
          wait,
          next ->
              Reply.of(
                  tasks.client().postValue(path + next, request.value(), next, headers),
                  Answers.Replied.class),
          it -> it.reply().isPresent());
    } catch (ClientException e) {
      if (ProcessCompat.isRelease04() && e.code().equals(Optional.of(Refusal.NO_REPLY_YET))) {
        String why = new TasksException.NoReply(request.taskId(), TaskStatus.FAILED).getMessage();
        throw new ClientException(
            e.reason(), why, true, false, Refusal.NO_REPLY, TaskStatus.FAILED.text());
      }
      throw e;
    }
  }

  /** Signals a task, which is the JSON of a {@link NewTask} with an id, or starts it. */
  public Reply<Tasks.Submitted> sendOrStart(JsonNode task, OutgoingSignal signal) {
    JsonNode answer = start(task, signal, false);
    return new Reply<>(
        new Tasks.Submitted(tasks.view(answer).value(), answer.path("existing").asBoolean()),
        answer);
  }

  /** Works like {@link #sendOrStart}, and does not ask for the task. */
  public void postOrStart(JsonNode task, OutgoingSignal signal) {
    start(task, signal, true);
  }

  private JsonNode start(JsonNode task, OutgoingSignal signal, boolean isBrief) {
    boolean hasHeaders = TaskCalls.anyHas(NewTask.HEADERS, List.of(task));
    String target =
        target(signal, "/start") + (hasHeaders ? "&" + NewTask.WITH_HEADERS + "=true" : "");
    Optional<String> kind = Optional.of(task.path("kind").asText());
    Requests.SignalOrStart body =
        new Requests.SignalOrStart(
            (ObjectNode) tasks.values().storePayload(task),
            tasks.values().store(signal.taskId(), kind, signal.value()));
    return tasks.client().postJson(target, Wire.write(body), headersOf(signal, isBrief));
  }

  private static String path(String id, String name) {
    return TaskCalls.path(id) + "/signals/" + Urls.encode(name);
  }

  private static String target(OutgoingSignal signal, String suffix) {
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    signal.id().ifPresent(it -> query.add("id=" + Urls.encode(it)));
    if (!signal.headers().isEmpty()) {
      query.add(SignalFields.WITH_HEADERS + "=true");
    }
    return path(signal.taskId(), signal.name()) + suffix + query;
  }

  private static Map<String, String> headersOf(OutgoingSignal signal, boolean isBrief) {
    Map<String, String> all = new HashMap<>(isBrief ? MeshClient.MINIMAL : Map.of());
    signal.delivery().ifPresent(it -> all.put(SignalFields.DELIVERY, it));
    if (!signal.headers().isEmpty()) {
      all.put(SignalFields.HEADERS, SignalFields.writeHeaders(signal.headers()));
    }
    return all;
  }
}
