package dev.mesh.multijvm.judge.interpreter;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.programs.Bug;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Policy;
import dev.mesh.task.Interceptor;
import dev.mesh.workflow.Job;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.function.Supplier;

/** The kinds and tasks of programs, with the tenant that they carry. */
public final class Kinds {
  public static final Duration RUN_TIME_OUT = Duration.ofHours(1);

  static final Duration BACKOFF = Duration.ofMillis(50);
  static final ThreadLocal<String> TENANT = ThreadLocal.withInitial(() -> "nobody");

  /** The task whose interceptor this thread is in. Nothing carries that value. */
  static final ThreadLocal<String> INTERCEPTED = new ThreadLocal<>();

  /** Outlasts a short hold of the partner in a kit, and any hold at a peer, but no deadline. */
  private static final Duration GRACE = Duration.ofMillis(1_500);

  private Kinds() {}

  public static Kind<JsonNode, String> named(String name) {
    return named(name, false);
  }

  private static Kind<JsonNode, String> named(String name, boolean isPromoted) {
    Policy policy = Policy.ofKind(name);
    boolean hasGrace = name.contains("-grace");
    Kind<JsonNode, String> kind = Kind.of(name, JsonNode.class, String.class).exact();
    if (policy.isJob()) {
      kind = Kind.job(name, JsonNode.class, String.class).doNotRetry(Frame.Declined.class);
    } else if (policy.waitsForFix() || (isPromoted && policy == Policy.PLAIN)) {
      kind = hasGrace ? Kind.workflow(name, JsonNode.class, String.class) : kind.waitForFix();
    }
    kind = policy.namesRetries() ? kind.retries(1) : kind;
    kind = name.endsWith("-kept") ? kind.keepAlive(100) : kind;
    return (hasGrace ? kind.undoGrace(GRACE) : kind)
        .backoff(BACKOFF, BACKOFF)
        .timeout(RUN_TIME_OUT);
  }

  /** Returns the job that adds a second to a time. */
  static Kind<Instant, Instant> clock(String dialect) {
    return Kind.job("judge-" + dialect + "-clock", Instant.class, Instant.class);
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
            case "again" -> task.again(value.asText());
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
    workflows.intercept(
        new Interceptor() {
          @Override
          public void run(Interceptor.Run run, Next next) throws Exception {
            String outer = INTERCEPTED.get(); // the kit may run a task inside another's step
            INTERCEPTED.set(run.id());
            try {
              next.run();
            } finally {
              INTERCEPTED.set(outer);
            }
          }
        });
    workflows.handleJob(clock(Dialect.JAVA.word()), (time, job) -> time.plusSeconds(1));
    handleAll(workflows, outside, false);
  }

  @SuppressWarnings("unchecked") // bad code returns a result of another type
  public static void handleAll(Workflows workflows, Outside outside, boolean isPromoted) {
    for (String name : Dialect.JAVA.kinds()) {
      var kind = (Kind<JsonNode, Object>) (Kind<JsonNode, ?>) named(name, isPromoted);
      if (Policy.ofKind(name).isJob()) {
        workflows.handleJob(kind, (frame, job) -> book(new Frame(frame, outside), name, job));
      } else {
        workflows.handle(
            kind, (frame, steps) -> new Interpreter(new Frame(frame, outside), steps).handle());
      }
    }
  }

  private static Object book(Frame frame, String kind, Job job) throws Exception {
    Node node = Node.root(frame.json);
    frame.begin(job.id(), kind);
    frame.tell(
        frame.at,
        () -> {
          frame.throwIf(node, Bug.TYPO_IN_WORK, frame.at);
          frame.order(frame.at, job.idempotencyKey(), null, frame.json.path("deaf").asBoolean());
          return null;
        });
    return frame.hasBug(node, Bug.UNFIT_RESULT) ? new Frame.Unfit(frame.at) : frame.at;
  }
}
