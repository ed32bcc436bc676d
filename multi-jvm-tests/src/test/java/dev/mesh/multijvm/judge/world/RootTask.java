package dev.mesh.multijvm.judge.world;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Json;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import java.util.List;

/** The tasks that callers start for a program. {@code Kinds.task} reads their fields. */
record RootTask(String play, Node program, Dialect dialect, Stage stage) {
  static final int DEADLINE_TICKS = 20;

  String id() {
    return (program.has(Option.KEYED) ? play + "k~" : "") + play + "r";
  }

  void start() {
    if (program.words().contains(Option.FOLLOWS.word())) {
      stage.start(
          task(Json.of("at", "n0ip")).put("kind", dialect.kinds().get(0)).put("id", play + "p"));
    }
    ObjectNode task =
        underRootId(
            Json.of(
                "at",
                "n0",
                "bug",
                program.text(Option.BUG),
                "body",
                program.json().deepCopy().withArray("body")));
    if (program.has(Option.FOLLOWS)) {
      task.put("after", play + "p");
    }
    try {
      stage.start(
          program.has(Option.EXPIRES) ? task.deepCopy().put("deadline", deadlineMillis()) : task);
    } catch (Stage.Refusal refusal) {
      if (!refusal.getMessage().endsWith("has passed")) {
        throw refusal;
      }
      stage.start(task); // the way to a busy peer has taken longer than the deadline
    }
  }

  /** Returns the task that takes one signal which the root has left. */
  JsonNode successor() {
    return underRootId(Json.of("at", "n0is", "takes", "a"));
  }

  /**
   * Returns the request with this number for a new task under the root's id. It makes one order.
   */
  JsonNode again(int request) {
    JsonNode step = Json.of("call", Call.STEP.word(), "name", program.name());
    return underRootId(Json.of("at", "n0ia" + request, "body", List.of(step)))
        .put("again", "a" + request);
  }

  private ObjectNode underRootId(ObjectNode frame) {
    ObjectNode task = task(frame).put("id", play + "r");
    return program.has(Option.KEYED) ? task.put("key", play + "k") : task;
  }

  private ObjectNode task(ObjectNode frame) {
    ObjectNode setup =
        Json.of("play", play, "root", id())
            .put("handles", program.words().contains(Option.HANDLE.word()))
            .put("tick", stage.pace().tick().toMillis())
            .put("timeout", stage.pace().stepTimeout().toMillis())
            .put("deadline", deadlineMillis());
    ArrayNode dialects = setup.putArray("dialects");
    stage.otherDialects().forEach(it -> dialects.add(it.word()));
    frame.put("key", play + "k").set("setup", setup);
    return Json.of("kind", dialect.kind(program), "frame", frame)
        .set("headers", Json.of(program.has(Option.INTERCEPTED) ? "tenant" : "customer", "acme"));
  }

  private long deadlineMillis() {
    return DEADLINE_TICKS * stage.pace().tick().toMillis();
  }
}
