package dev.mesh.client;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Relations;
import dev.mesh.task.Task;
import java.util.List;
import java.util.Locale;
import org.apiguardian.api.API;

/** Writes tasks as the JSON that peers read. Leaves out the fields that have their default. */
@API(status = API.Status.INTERNAL)
public final class TaskRequests {
  private TaskRequests() {}

  static ObjectNode withId(Task task) {
    return withoutId(task).put("id", task.id());
  }

  /** Writes a child or the task of a schedule, whose id the mesh chooses. */
  public static ObjectNode withoutId(Task task) {
    ObjectNode json = MeshClient.MAPPER.createObjectNode().put("kind", task.kind());
    if (!task.payload().isEmpty()) {
      json.put("payloadBase64", task.payload().toArray());
    }
    if (task.priority() != 0) {
      json.put("priority", task.priority());
    }
    if (task.retries() != 0) {
      json.put("retries", task.retries());
    }
    write(task.peer(), json);
    write(task.timing(), json);
    write(task.relations(), json);
    return json;
  }

  private static void write(Task.PeerChoice peer, ObjectNode json) {
    if (!peer.avoided().isEmpty()) {
      throw new InvalidTaskException(
          "a task cannot avoid the peers %s over HTTP; choose peers by capabilities"
              .formatted(peer.avoided()));
    }
    write("capabilities", peer.capabilities(), json);
    if (peer.placement() != Task.Placement.AUCTION) {
      json.put("placement", peer.placement().name().toLowerCase(Locale.ROOT));
    }
    peer.agreement()
        .ifPresent(it -> json.putObject("agree").put("of", it.of()).put("matching", it.matching()));
  }

  private static void write(Task.Timing timing, ObjectNode json) {
    timing.notBefore().ifPresent(it -> json.put("notBefore", it.toString()));
    timing.deadline().ifPresent(it -> json.put("deadline", it.toString()));
    timing.timeout().ifPresent(it -> json.put("timeout", it.toString()));
    timing
        .backoff()
        .ifPresent(
            it ->
                json.putObject("backoff")
                    .put("first", it.first().toString())
                    .put("longest", it.longest().toString()));
  }

  private static void write(Relations relations, ObjectNode json) {
    write(relations.anyEnd() ? "afterAny" : "after", relations.after(), json);
    relations.limit().ifPresent(it -> write(it, json.putObject("limit")));
    relations.group().ifPresent(it -> json.put("group", it));
    relations.notifyUrl().ifPresent(it -> json.put("notify", it.toString()));
    relations.traceparent().ifPresent(it -> json.put("traceparent", it));
    relations.tracestate().ifPresent(it -> json.put("tracestate", it));
  }

  private static void write(Task.Limit limit, ObjectNode json) {
    json.put("key", limit.key()).put("max", limit.max());
    limit.per().ifPresent(it -> json.put("per", it.toString()));
  }

  private static void write(String field, List<String> texts, ObjectNode json) {
    texts.forEach(it -> json.withArrayProperty(field).add(it));
  }
}
