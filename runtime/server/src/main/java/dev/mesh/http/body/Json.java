package dev.mesh.http.body;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.DurationText;
import dev.mesh.protocols.Spelling;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads and writes JSON and query parameters for all routes. Invalid input throws a {@link Problem}
 * that names the value and the remedy.
 */
public final class Json {
  static final ObjectMapper MAPPER =
      new ObjectMapper()
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(com.fasterxml.jackson.core.JsonParser.Feature.STRICT_DUPLICATE_DETECTION);

  /**
   * Matches the part of Jackson's error messages that describes the server's input stream. This
   * part is removed before a client sees the message. The repetitions have bounds, because a
   * message may quote a long name from the request.
   */
  private static final String SOURCE = " ?\\(?[a-z ]{0,40} at \\[Source: [^\\]]{0,300}\\]\\)?";

  private Json() {}

  public static byte[] bytes(JsonNode json) {
    try {
      return MAPPER.writeValueAsBytes(json);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("a tree can always be written", e);
    }
  }

  public static JsonNode readTree(byte[] json) {
    try {
      return MAPPER.readTree(json);
    } catch (JsonProcessingException e) {
      throw Problem.invalid("this is not JSON: " + e.getOriginalMessage().replaceAll(SOURCE, ""));
    } catch (IOException e) {
      throw Problem.invalid("this is not JSON in UTF-8");
    }
  }

  /** Refuses unknown fields, because a misspelt field would otherwise be ignored. */
  public static void refuseUnknownFields(String what, JsonNode object, Set<String> known) {
    object
        .fieldNames()
        .forEachRemaining(
            name -> {
              if (!known.contains(name)) {
                throw Problem.invalid(
                    what + " has no field '" + name + "'; " + Spelling.remedy(name, known));
              }
            });
  }

  /** Refuses unknown query parameters, because a misspelt one would otherwise be ignored. */
  public static void refuseUnknownParameters(Map<String, String> query, Set<String> known) {
    for (String name : query.keySet()) {
      if (!known.contains(name)) {
        throw Problem.invalid(
            "this request has no query parameter '"
                + name
                + "'; "
                + (known.isEmpty() ? "leave it out" : Spelling.remedy(name, known)));
      }
    }
  }

  public static Duration duration(String name, String text) {
    return DurationText.parse(text)
        .orElseThrow(
            () ->
                Problem.invalid(
                    "'%s' must be a duration like 30s or PT30S, not \"%.100s\""
                        .formatted(name, text)));
  }

  /**
   * Returns how long a long-polling request may wait: the parameter {@code wait}, at most {@code
   * max}.
   */
  public static Optional<Duration> waitOf(Map<String, String> query, Duration max) {
    return waitOf(Optional.ofNullable(query.get("wait")), max);
  }

  static Optional<Duration> waitOf(Optional<String> text, Duration max) {
    return text.map(it -> duration("wait", it)).map(wait -> wait.compareTo(max) < 0 ? wait : max);
  }

  /** Writes bytes as text if they are UTF-8, else as base64 in the field {@code <name>Base64}. */
  public static void putBytes(ObjectNode json, String name, Bytes value) {
    try {
      json.put(name, StandardCharsets.UTF_8.newDecoder().decode(value.buffer()).toString());
    } catch (CharacterCodingException e) {
      ByteBuffer encoded = Base64.getEncoder().encode(value.buffer());
      json.put(name + "Base64", StandardCharsets.ISO_8859_1.decode(encoded).toString());
    }
  }
}
