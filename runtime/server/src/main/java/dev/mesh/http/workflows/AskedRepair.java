package dev.mesh.http.workflows;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.access.Caller;
import dev.mesh.http.audit.Audit;
import dev.mesh.task.Tasks;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.json.Requests;
import dev.mesh.wire.Wire;
import java.util.concurrent.CompletionStage;

/** A repair that a caller has asked for, over HTTP or with a tool. */
public final class AskedRepair {
  private AskedRepair() {}

  /** Plans the repair or carries it out in the caller's name, and returns the plan. */
  public static CompletionStage<ObjectNode> answer(
      Tasks tasks, Caller caller, Audit audit, String id, Requests.Repair asked) {
    String note =
        caller
            .label()
            .map(name -> asked.reason().isEmpty() ? name : name + ": " + asked.reason())
            .orElse(asked.reason());
    audit.countAs(asked.preview() ? Audit.Kind.READ : Audit.Kind.CHANGE);
    TaskRepair repair = asked.toRepair().reason(note);
    return (asked.preview() ? tasks.planRepair(id, repair) : tasks.repair(id, repair))
        .thenApply(AskedRepair::jsonOf);
  }

  private static ObjectNode jsonOf(TaskRepair.Plan plan) {
    ObjectNode json = Wire.write(plan);
    plan.warnings().forEach(it -> json.withArrayProperty("warnings").add(it));
    plan.skips().forEach(it -> json.withArrayProperty("skips").add(it));
    return json;
  }
}
