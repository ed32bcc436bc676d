package dev.mesh.http.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.operator.Event;
import dev.mesh.events.MeshEvent;
import dev.mesh.events.PbftEvent;
import dev.mesh.events.PeerEvent;
import dev.mesh.wire.Wire;
import java.util.Locale;

/** Writes an event as JSON: the fields of {@link Event}, and the components of its details. */
public final class EventJson {
  private EventJson() {}

  /** Returns the name of an event's type, such as {@code peer-suspected}. */
  private static String name(Record what) {
    return what.getClass()
        .getSimpleName()
        .replaceAll("(?<=[a-z])(?=[A-Z])", "-")
        .toLowerCase(Locale.ROOT);
  }

  public static ObjectNode write(PeerEvent event) {
    if (event instanceof MeshEvent it) {
      return write(event, (Record) it.what(), it.what().text());
    } else if (event instanceof PbftEvent it) {
      return write(event, (Record) it.what(), it.what().text());
    }
    throw new IllegalArgumentException("the event %s has no JSON form".formatted(event));
  }

  private static ObjectNode write(PeerEvent event, Record what, String words) {
    ObjectNode json =
        Wire.write(new Event(event.id(), event.time(), event.at().value(), name(what), words));
    JsonNode text = json.remove("text"); // it comes after the details
    json.setAll(Wire.write(what));
    if (what instanceof MeshEvent.ModeChanged it) {
      json.put("mode", it.mode().text());
    }
    if (what instanceof MeshEvent.LeaderChanged it) {
      json.put("group", it.group().value());
    }
    return json.set("text", text);
  }
}
