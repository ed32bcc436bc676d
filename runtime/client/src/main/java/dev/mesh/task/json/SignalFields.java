package dev.mesh.task.json;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import dev.mesh.task.Tasks;
import dev.mesh.wire.WireException;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.Map;

/** The parts of a signal that travel beside its value over HTTP. */
public final class SignalFields {
  /** The request header with the signal's headers, as a JSON object in ASCII. */
  public static final String HEADERS = "Mesh-Signal-Headers";

  /** The query parameter that makes a peer of 0.5 refuse a signal whose headers it would drop. */
  public static final String WITH_HEADERS = "withSignalHeaders";

  /** The request header with the token of a signal that has no id. */
  public static final String DELIVERY = "Mesh-Delivery";

  /** The field of an answer that is true if the task had the signal already. */
  public static final String REPEAT = "repeat";

  private static final ObjectMapper MAPPER =
      JsonMapper.builder()
          .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  private SignalFields() {}

  public static String writeHeaders(Map<String, String> headers) {
    try {
      return MAPPER.writeValueAsString(headers).replace("\177", "\\u007f"); // HTTP forbids DEL
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Reads the value of {@link #HEADERS}. An error does not quote that value, which may be private.
   */
  public static Map<String, String> readHeaders(String text) {
    JsonNode json;
    try {
      json = MAPPER.readTree(text);
    } catch (JsonProcessingException e) {
      json = MAPPER.missingNode();
    }
    if (!json.isObject()
        || !json.valueStream().allMatch(JsonNode::isTextual)
        || text.chars().anyMatch(it -> it > '~')) {
      throw new WireException(
          "the header %s is not a JSON object of texts in ASCII; write it like {\"user\":\"Zo\\u00eb\"}"
              .formatted(HEADERS));
    }
    Map<String, String> headers = new HashMap<>();
    json.forEachEntry((name, value) -> headers.put(name, value.asText()));
    return headers;
  }

  public static void logRepeat(String taskId, String name) {
    System.getLogger(Tasks.class.getName()).log(Level.WARNING, warningOfRepeat(taskId, name));
  }

  /** Returns the warning for a signal without an id that has counted as a repeat. */
  public static String warningOfRepeat(String taskId, String name) {
    return "task '%s' has the signal '%s' already, so this one counts as a repeat and is not delivered; give each signal an id of its own, or make the kind exact (an exact kind gets this signal after all, when its first worker starts)"
        .formatted(taskId, name);
  }
}
