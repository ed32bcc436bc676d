package dev.mesh.http.json;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.metrics.Backlog;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskCounts.Kind;
import java.util.List;

/** Writes the counts of tasks, for {@code GET /v1/counts} and {@code GET /v1/status}. */
public final class CountsJson {
  private static final int KINDS_IN_STATUS = 5;

  private CountsJson() {}

  /** Writes all kinds, in alphabetical order. */
  public static ObjectNode write(TaskCounts counts) {
    return write(counts, counts.kinds());
  }

  /** Writes the busiest kinds, and the number of the others. */
  public static ObjectNode brief(TaskCounts counts) {
    Backlog backlog = Backlog.of(counts, KINDS_IN_STATUS);
    return write(counts, backlog.busiest()).put("moreKinds", backlog.others().size());
  }

  private static ObjectNode write(TaskCounts counts, List<Kind> shown) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    write(Backlog.sum(counts.kinds()), json.putObject("all"));
    ArrayNode kinds = json.putArray("kinds");
    shown.forEach(kind -> write(kind, kinds.addObject().put("kind", kind.name())));
    ObjectNode retention = json.putObject("retention");
    write(counts.retention().ended(), retention.putObject("ended"));
    write(counts.retention().failed(), retention.putObject("failed"));
    write(counts.retention().ids(), retention.putObject("ids"));
    return json;
  }

  static void write(Kind kind, ObjectNode json) {
    TaskCounts.States states = kind.states();
    json.put("queued", states.queued())
        .put("running", states.running())
        .put("awarded", states.awarded())
        .put("completed", states.completed())
        .put("failed", states.failed())
        .put("cancelled", states.cancelled())
        .put("expired", states.expired())
        .put("oldestWait", kind.oldestWait().toString())
        .put("openBytes", kind.openBytes())
        .put("usedShare", kind.usedShare())
        .putObject("totals")
        .put("completed", kind.totals().completed())
        .put("failed", kind.totals().failed())
        .put("peerFailures", kind.totals().peerFailures())
        .put("outsideFailures", kind.totals().outsideFailures());
  }

  private static void write(TaskCounts.Period period, ObjectNode json) {
    json.put("actual", period.actual().toString())
        .put("configured", period.configured().toString());
  }
}
