package dev.mesh.client;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TaskHandle;
import java.time.Instant;
import java.util.Objects;

/**
 * Makes passes, with which a browser follows one task's stream or sends one signal.
 *
 * <pre>{@code
 * RemotePasses passes = RemoteMesh.at("http://127.0.0.1:7070").passes();
 * Pass pass = passes.forStream("chat-17", PassOptions.DEFAULT.origin("https://shop.example.org"));
 * System.out.println(pass.path());
 * }</pre>
 *
 * <p>Calls block, and fail with {@link ClientException}. Thread-safe.
 */
public final class RemotePasses {
  private final MeshClient client;

  record Answer(String path, Instant expires) {}

  RemotePasses(MeshClient client) {
    this.client = client;
  }

  /** Makes a pass for the stream of a task. */
  public Pass forStream(String id, PassOptions options) {
    return make(id, options.toJson());
  }

  /** Makes a pass for one signal, whose value the browser sends. */
  public Pass forSignal(String id, String name, PassOptions options) {
    return make(id, request(name, options));
  }

  /** Makes a link with a button that sends this value, which has up to 4 KiB. */
  public Pass forSignal(String id, String name, byte[] value, PassOptions options) {
    Objects.requireNonNull(value, "the signal's value is null");
    return make(id, request(name, options).put("valueBase64", value));
  }

  /** Makes such a link for a value that is written as by {@link TaskHandle#signal}. */
  public <T> Pass forSignal(TaskHandle<?> task, Signal<T> signal, T value, PassOptions options) {
    return forSignal(task.id(), signal.name(), task.bytesOf(signal, value), options);
  }

  private static ObjectNode request(String name, PassOptions options) {
    return options.toJson().put("signal", Objects.requireNonNull(name, "the signal is null"));
  }

  private Pass make(String id, ObjectNode request) {
    Answer made =
        Reply.of(client.post(TaskCalls.path(id) + "/passes", request), Answer.class).value();
    return new Pass(made.path(), made.expires());
  }
}
