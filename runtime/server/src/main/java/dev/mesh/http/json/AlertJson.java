package dev.mesh.http.json;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.alerts.Alert;
import dev.mesh.alerts.Alerts;
import dev.mesh.alerts.FailureGroup;
import dev.mesh.alerts.FailureReport;

/** Writes the alerts of {@code GET /v1/status}, and the answer of {@code GET /v1/failures}. */
public final class AlertJson {
  private AlertJson() {}

  public static void addTo(ObjectNode status, Alerts alerts) {
    ArrayNode listed = status.putArray("alerts");
    for (Alert alert : alerts.listed()) {
      listed
          .addObject()
          .put("type", alert.type().text())
          .put("subject", alert.subject())
          .put("what", alert.what())
          .put("remedy", alert.remedy());
    }
    status.put("moreAlerts", alerts.more());
    ArrayNode unchecked = status.putArray("uncheckedAlerts");
    alerts.unchecked().forEach(type -> unchecked.add(type.text()));
  }

  public static ObjectNode write(FailureReport report) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    json.put("failed", report.failed()).put("examined", report.examined());
    ArrayNode groups = json.putArray("groups");
    report.groups().forEach(group -> write(group, groups.addObject()));
    return json.put("moreGroups", report.moreGroups());
  }

  private static void write(FailureGroup group, ObjectNode json) {
    json.put("id", group.id())
        .put("error", group.error())
        .put("count", group.count())
        .put("permanent", group.permanent())
        .put("latest", group.latest().toString());
    group.kinds().forEach(json.putArray("kinds")::add);
    group.examples().forEach(json.putArray("examples")::add);
  }
}
