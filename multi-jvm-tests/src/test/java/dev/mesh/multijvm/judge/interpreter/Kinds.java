package dev.mesh.multijvm.judge.interpreter;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.task.Interceptor;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The kinds and tasks of programs, with the tenant that they carry. */
public final class Kinds {
  public static final Duration RUN_TIME_OUT = Duration.ofHours(1);

  static final Duration BACKOFF = Duration.ofMillis(50);
  static final ThreadLocal<String> TENANT = ThreadLocal.withInitial(() -> "nobody");

  /** Outlasts a short hold of the partner in a kit, and any hold at a peer, but no deadline. */
  private static final Duration GRACE = Duration.ofMillis(1_500);

  private Kinds() {}

  public static Kind<JsonNode, String> named(String name) {
    Kind<JsonNode, String> kind =
        Kind.of(name, JsonNode.class, String.class)
            .exact()
            .retries(1)
            .backoff(BACKOFF, BACKOFF)
            .timeout(RUN_TIME_OUT)
            .keepAlive(name.endsWith("-kept") ? 100 : 0);
    return name.contains("-grace") ? kind.undoGrace(GRACE) : kind;
  }

  public static Signal<String> signal(String name) {
    return request(name).signal();
  }

  public static Request<String, String> request(String name) {
    return Request.of(name, String.class, String.class);
  }

  public static TypedTask<String> task(JsonNode fields, Supplier<Instant> now) {
    TypedTask<String> task = named(fields.get("kind").asText()).task(fields.get("frame"));
    for (Map.Entry<String, JsonNode> field : fields.properties()) {
      JsonNode value = field.getValue();
      task =
          switch (field.getKey()) {
            case "id" -> task.id(value.asText());
            case "key" -> task.key(value.asText());
            case "retries" -> task.retries(value.asInt());
            case "after" -> task.with(it -> it.after(value.asText()));
            case "deadline" -> task.with(it -> it.deadline(now.get().plusMillis(value.asLong())));
            case "headers" ->
                task.header(value.fieldNames().next(), value.elements().next().asText());
            default -> task;
          };
    }
    return task;
  }

  public static void register(Workflows workflows, Outside outside) {
    workflows.intercept(
        new Interceptor() {
          @Override
          public void run(Interceptor.Run run, Next next) throws Exception {
            if (!run.headers().containsKey("tenant")) {
              next.run();
              return;
            }
            TENANT.set(run.headers().get("tenant"));
            try {
              next.run();
            } finally {
              TENANT.remove();
            }
          }
        });
    for (boolean hasGrace : List.of(false, true)) {
      for (boolean isKept : List.of(false, true)) {
        workflows.handle(
            named(Dialect.JAVA.kind(hasGrace, isKept)),
            (frame, steps) -> new Interpreter(new Frame(frame, steps, outside)).handle());
      }
    }
  }
}
