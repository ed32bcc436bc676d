package dev.mesh.task.builtin;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.wire.ExactJson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;

/** Reads payloads and writes results of the built-in kinds as JSON. */
final class Json {
  static final ObjectMapper MAPPER = ExactJson.newMapper();

  private Json() {}

  /** Parses a JSON object; returns empty if the bytes are anything else. */
  static Optional<JsonNode> object(byte[] bytes) {
    try {
      return Optional.ofNullable(MAPPER.readTree(bytes)).filter(JsonNode::isObject);
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  static byte[] bytes(JsonNode node) {
    try {
      return MAPPER.writeValueAsBytes(node);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException("cannot write " + node, e);
    }
  }
}
