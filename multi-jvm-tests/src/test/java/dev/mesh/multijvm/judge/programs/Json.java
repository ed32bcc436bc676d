package dev.mesh.multijvm.judge.programs;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** The JSON of programs, and of the lines that the judge exchanges with its interpreters. */
public final class Json {
  public static final ObjectMapper MAPPER = new ObjectMapper();

  private Json() {}

  /** Takes names and values in turns. */
  public static ObjectNode of(Object... fields) {
    ObjectNode object = MAPPER.createObjectNode();
    for (int i = 0; i < fields.length; i += 2) {
      object.set((String) fields[i], tree(fields[i + 1]));
    }
    return object;
  }

  /** Converts the common values without the mapper, which would take most of a draw's time. */
  static JsonNode tree(Object value) {
    if (value instanceof String text) {
      return MAPPER.getNodeFactory().textNode(text);
    } else if (value instanceof Boolean flag) {
      return MAPPER.getNodeFactory().booleanNode(flag);
    }
    return value instanceof JsonNode tree ? tree : MAPPER.valueToTree(value);
  }

  public static JsonNode read(String text) {
    try {
      return MAPPER.readTree(text);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static List<String> texts(JsonNode array) {
    List<String> texts = new ArrayList<>();
    array.forEach(it -> texts.add(it.asText()));
    return texts;
  }
}
