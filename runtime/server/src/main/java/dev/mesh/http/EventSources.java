package dev.mesh.http;

import dev.mesh.http.body.ServerSentEvents;
import dev.mesh.http.passes.PassRoutes;
import dev.mesh.http.wire.Exchange;
import java.util.Locale;

/**
 * Recognizes the requests of an {@code EventSource}. It gives up for good at any error status, so
 * the server tells it of a temporary problem by an empty stream. Other programs get the status, and
 * can move on to another peer.
 */
final class EventSources {
  private EventSources() {}

  /**
   * Passes are made for browsers, so the type suffices there. Programs ask the other routes for
   * that type, too, so a request to those must have all headers of a browser's {@code EventSource}.
   */
  static boolean hasSent(Exchange request) {
    if (!request.method().equals("GET")) {
      return false;
    }
    String accepted = request.header("Accept").orElse("").toLowerCase(Locale.ROOT);
    return request.target().startsWith(PassRoutes.PATH)
        ? accepted.contains(ServerSentEvents.TYPE)
        : accepted.equals(ServerSentEvents.TYPE)
            && request.header("User-Agent").orElse("").startsWith("Mozilla/")
            && request.header("Cache-Control").orElse("").contains("no-cache");
  }
}
