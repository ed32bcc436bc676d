package dev.mesh.http.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.operator.Event;
import dev.mesh.events.MeshEvent;
import dev.mesh.wire.Wire;
import java.util.Locale;

/** Writes an event as JSON: the fields of {@link Event}, and the components of its details. */
public final class EventJson {
  private EventJson() {}

  /** Returns the name of an event's type, such as {@code peer-suspected}. */
  public static String name(MeshEvent.What what) {
    return what.getClass()
        .getSimpleName()
        .replaceAll("(?<=[a-z])(?=[A-Z])", "-")
        .toLowerCase(Locale.ROOT);
  }

  public static ObjectNode write(MeshEvent event) {
    MeshEvent.What what = event.what();
    ObjectNode json =
        Wire.write(
            new Event(event.id(), event.time(), event.at().value(), name(what), what.text()));
    JsonNode text = json.remove("text"); // it comes after the details
    json.setAll(Wire.write((Record) what));
    if (what instanceof MeshEvent.ModeChanged it) {
      json.put("mode", it.mode().text());
    }
    if (what instanceof MeshEvent.LeaderChanged it) {
      json.put("group", it.group().value());
    }
    return json.set("text", text);
  }
}
