package dev.mesh.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.causes.Causes;
import dev.mesh.client.ClientException.Reason;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apiguardian.api.API;

/**
 * Reads server-sent events from a peer. If the connection breaks or falls silent, the next read
 * resumes after the last event received. Used by one thread.
 */
@API(status = API.Status.INTERNAL)
public final class EventStream {
  /** The comment with which a peer says that it may lack the latest changes. */
  public static final String STALE = ": stale";

  private static final String EVENT = "event: ";
  private static final String ID = "id: ";
  private static final String DATA = "data: ";

  /** The most connections in a row that may end without a line. */
  private static final int MAX_EMPTY = 3;

  private final MeshClient client;
  private final String path;
  private final BiConsumer<String, ObjectNode> listener;
  private String event = "";
  private String id = "";
  private String data = "";

  /** The id of the last event that has arrived whole. */
  private String lastId = "";

  private boolean hasContent;

  /**
   * @param listener receives the name and the data of each event
   */
  public EventStream(MeshClient client, String path, BiConsumer<String, ObjectNode> listener) {
    this.client = client;
    this.path = path;
    this.listener = listener;
  }

  /**
   * Reads until the stream ends, or its peer says that it is cut off.
   *
   * @return whether the stream had any content
   * @throws IOException if the connection broke; the listener has received all events up to the
   *     break
   * @throws ClientException if the peer reports an error, or no peer answers
   */
  public boolean read() throws IOException {
    Map<String, String> headers = lastId.isEmpty() ? Map.of() : Map.of("Last-Event-ID", lastId);
    hasContent = false;
    id = lastId;
    data = "";
    try (LiveBody stream = client.stream(path, headers);
        BufferedReader lines =
            new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8))) {
      for (String line; (line = lines.readLine()) != null; ) {
        hasContent = true;
        if (line.equals(STALE)) {
          stream.reportStale();
          break;
        }
        readLine(line);
      }
    }
    return hasContent;
  }

  /**
   * Reads events forever. Reconnects whenever the connection breaks, and fails when no peer
   * answers.
   */
  public void follow(Consumer<String> onBreak) {
    for (int empty = 0; empty < MAX_EMPTY; empty = hasContent ? 0 : empty + 1) {
      try {
        read();
      } catch (IOException e) {
        onBreak.accept(
            "mesh: the connection broke (%s); connecting again".formatted(Causes.describe(e)));
      }
    }
    throw new ClientException(
        Reason.UNAVAILABLE, "the peer sends nothing on its streams; name another peer with --mesh");
  }

  private void readLine(String line) throws IOException {
    if (line.startsWith(EVENT)) {
      event = line.substring(EVENT.length());
    } else if (line.startsWith(ID)) {
      id = line.substring(ID.length());
    } else if (line.startsWith(DATA)) {
      data = line.substring(DATA.length());
    } else if (line.isEmpty()) {
      // A proxy may end a stream in good order in the middle of an event.
      endEvent();
    }
  }

  private void endEvent() throws IOException {
    if (data.isEmpty()) {
      lastId = id;
      return;
    }
    ObjectNode json = parse(data);
    data = "";
    if (event.equals("error")) {
      String message = json.path("message").asText();
      if (json.path("error").asText().equals("unavailable")) {
        hasContent = false;
        throw new IOException(message); // the peer is stopping, or replacing its actor system
      }
      throw new ClientException(Reason.FAILED, message);
    }
    lastId = id;
    listener.accept(event, json);
  }

  private static ObjectNode parse(String json) {
    try {
      JsonNode data = MeshClient.MAPPER.readTree(json);
      if (data instanceof ObjectNode object) {
        return object;
      }
    } catch (JsonProcessingException e) {
      throw new ClientException(Reason.FAILED, "the answer is not JSON: " + e.getOriginalMessage());
    }
    throw new ClientException(Reason.FAILED, "the answer is not an event: " + json);
  }
}
