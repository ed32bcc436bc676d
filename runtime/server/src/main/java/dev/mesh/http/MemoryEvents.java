package dev.mesh.http;

import dev.mesh.http.access.Caller;
import dev.mesh.http.body.ServerSentEvents;
import dev.mesh.http.json.MemoryJson;
import dev.mesh.memory.Change;
import dev.mesh.persistence.Errors;
import java.util.Locale;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * Turns the changes from a watch into server-sent events. The kind of the change is the event's
 * name, and the revision is the event's id.
 */
final class MemoryEvents {
  private MemoryEvents() {}

  static HttpResponse response(Source<Change, NotUsed> changes, Caller caller) {
    return ServerSentEvents.response(
        changes.map(change -> Errors.contain(() -> event(change, caller))));
  }

  private static ByteString event(Change change, Caller caller) {
    return ServerSentEvents.event(
        change.kind().name().toLowerCase(Locale.ROOT),
        change.revision().map(String::valueOf),
        caller.hideSessions(MemoryJson.write(change)));
  }
}
