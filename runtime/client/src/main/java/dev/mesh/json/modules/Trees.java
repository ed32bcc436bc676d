package dev.mesh.json.modules;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads and writes JSON as trees, without changing a number. */
public final class Trees {
  public static final ObjectMapper MAPPER =
      JsonMapper.builder()
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private Trees() {}

  /** Reads a tree whose fractions are written again with the same text, even {@code -0.0}. */
  public static JsonNode read(byte[] json) throws IOException {
    try (JsonParser in =
        new JsonParserDelegate(MAPPER.createParser(json)) {
          @Override
          public BigDecimal getDecimalValue() throws IOException {
            return new Spelled(getText());
          }
        }) {
      JsonNode tree = MAPPER.readTree(in);
      return tree == null ? MAPPER.missingNode() : tree;
    }
  }

  private static final class Spelled extends BigDecimal {
    private static final long serialVersionUID = 1L;

    private final String text;

    Spelled(String text) {
      super(text);
      this.text = text;
    }

    @Override
    public String toString() {
      return text;
    }
  }

  /** Returns the object that the key of a map spells, see {@link MapKeys}. */
  public static Optional<JsonNode> readKey(String name) {
    try {
      return name.startsWith("{")
          ? Optional.of(read(name.getBytes(StandardCharsets.UTF_8)))
          : Optional.empty();
    } catch (IOException isText) {
      return Optional.empty();
    }
  }

  public static List<String> fieldsOf(JsonNode node) {
    return node.properties().stream().map(Map.Entry::getKey).toList();
  }

  /** Returns whether a value is what a field gets that the JSON does not have. */
  public static boolean isUnset(JsonNode value) {
    return value.isNull()
        || (value.isBoolean() && !value.booleanValue())
        || (value.isNumber() && value.decimalValue().signum() == 0)
        || (value.isContainerNode() && value.isEmpty());
  }
}
