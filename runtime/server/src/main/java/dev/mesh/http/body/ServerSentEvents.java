package dev.mesh.http.body;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.wire.JsonFields;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Writes server-sent events: a name, an optional id, and JSON as data. */
public final class ServerSentEvents {
  public static final String TYPE = "text/event-stream";

  private static final byte[] EMPTY_COMMENT = ":\n\n".getBytes(UTF_8);
  private static final byte[] END_OF_EVENT = "\n\n".getBytes(UTF_8);

  /** A stream pauses while its client has more than this left to take. */
  private static final long MAX_UNSENT_BYTES = 256 * 1024;

  private ServerSentEvents() {}

  /**
   * Returns a response that streams the events of {@code producer}. If the stream fails, its last
   * event is {@code error}.
   */
  public static Response response(Response.Producer producer) {
    return Response.stream(
        TYPE,
        out -> {
          out.keepAliveWith(EMPTY_COMMENT);
          out.reportFailureAs(problem -> event("error", Optional.empty(), problem.json()));
          producer.start(out);
        });
  }

  /** Returns a stream without events, after which an {@code EventSource} connects again. */
  public static Response reconnectAfter(Duration pause) {
    return Response.of(200, TYPE, Bytes.utf8("retry: " + pause.toMillis() + "\n\n"));
  }

  /** Returns a stage that completes when the stream may send more events. */
  public static CompletionStage<Void> room(Outlet out) {
    return out.drained(MAX_UNSENT_BYTES);
  }

  /**
   * Returns one event.
   *
   * @param id the event's id, which a client sends back as {@code Last-Event-ID} when it reconnects
   */
  public static byte[] event(String name, Optional<String> id, JsonNode data) {
    String head = "event: " + name + "\n" + id.map(it -> "id: " + it + "\n").orElse("") + "data: ";
    byte[] json = JsonFields.compact(data);
    var event = new ByteArrayOutputStream(head.length() + json.length + END_OF_EVENT.length);
    event.writeBytes(head.getBytes(UTF_8));
    event.writeBytes(json);
    event.writeBytes(END_OF_EVENT);
    return event.toByteArray();
  }
}
