package dev.mesh.http.body;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.api.Problem;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.japi.pf.PFBuilder;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** Writes server-sent events: a name, an optional id, and JSON as data. */
public final class ServerSentEvents {
  private static final ContentType TYPE = ContentTypes.parse("text/event-stream");

  /** The keep-alive interval. Proxies close idle connections, typically after 30 to 60 seconds. */
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(25);

  private static final ByteString EMPTY_COMMENT = ByteString.fromString(":\n\n");

  private ServerSentEvents() {}

  /**
   * Returns a response that streams {@code events}. If the stream fails, its last event is {@code
   * error}.
   */
  public static HttpResponse response(Source<ByteString, NotUsed> events) {
    Source<ByteString, NotUsed> stream =
        events
            .recover(
                new PFBuilder<Throwable, ByteString>().matchAny(ServerSentEvents::failure).build())
            .keepAlive(KEEP_ALIVE, () -> EMPTY_COMMENT);
    return HttpResponse.create().withEntity(HttpEntities.create(TYPE, stream));
  }

  /**
   * Returns one event.
   *
   * @param id the event's id, which a client sends back as {@code Last-Event-ID} when it reconnects
   */
  public static ByteString event(String name, Optional<String> id, JsonNode data) {
    return ByteString.fromString(
        "event: "
            + name
            + "\n"
            + id.map(text -> "id: " + text + "\n").orElse("")
            + "data: "
            + new String(Json.bytes(data), UTF_8)
            + "\n\n",
        UTF_8);
  }

  private static ByteString failure(Throwable failure) {
    return event("error", Optional.empty(), Problem.of(failure).json());
  }
}
