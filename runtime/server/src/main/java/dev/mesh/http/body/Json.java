package dev.mesh.http.body;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import dev.mesh.http.api.Problem;
import dev.mesh.protocols.Spelling;
import dev.mesh.wire.ExactJson;
import dev.mesh.wire.JsonFields;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads JSON and query parameters for all routes. Invalid input throws a {@link Problem} that names
 * the value and the remedy.
 */
public final class Json {
  static final ObjectMapper MAPPER =
      ExactJson.newMapper()
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(com.fasterxml.jackson.core.JsonParser.Feature.STRICT_DUPLICATE_DETECTION);

  /**
   * Matches the part of Jackson's error messages that describes the server's input stream. This
   * part is removed before a client sees the message. The repetitions have bounds, because a
   * message may quote a long name from the request.
   */
  private static final String SOURCE = " ?\\(?[a-z ]{0,40} at \\[Source: [^\\]]{0,300}\\]\\)?";

  /** Parsed JSON up to this size does not count against the server's memory for requests. */
  public static final long SMALL_TREE_BYTES = 16 * 1024;

  private static final int NODE_BYTES = 64;

  private Json() {}

  public static JsonNode readTree(byte[] json) {
    try {
      return MAPPER.readTree(json);
    } catch (MismatchedInputException e) {
      throw Problem.invalid(
          "this is not JSON: more follows after the first value; send one value, or tasks as"
              + " application/x-ndjson with one on each line (curl keeps lines with --data-binary)");
    } catch (JsonProcessingException e) {
      throw Problem.invalid("this is not JSON: " + e.getOriginalMessage().replaceAll(SOURCE, ""));
    } catch (IOException e) {
      throw Problem.invalid("this is not JSON in UTF-8");
    }
  }

  /** Refuses unknown query parameters, because a misspelt one would otherwise be ignored. */
  public static void refuseUnknownParameters(Map<String, ?> query, Set<String> known) {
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

  /** Returns how long a long-polling request may wait: {@code text}, at most {@code max}. */
  public static Optional<Duration> waitOf(Optional<String> text, Duration max) {
    return text.map(it -> JsonFields.duration("wait", it))
        .map(wait -> wait.compareTo(max) < 0 ? wait : max);
  }

  /** Estimates the memory that the parsed form of {@code json} takes, without parsing it. */
  public static long treeBytes(byte[] json) {
    long nodes = 0;
    boolean isInString = false;
    for (int i = 0; i < json.length; i++) {
      if (json[i] == '"') {
        isInString = !isInString;
      } else if (isInString) {
        i += json[i] == '\\' ? 1 : 0;
      } else if (json[i] == ',' || json[i] == ':' || json[i] == '{' || json[i] == '[') {
        nodes++;
      }
    }
    return json.length + nodes * NODE_BYTES;
  }
}
