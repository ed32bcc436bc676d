package dev.mesh.wire;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.std.JsonNodeDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * JSON that passes through unchanged. Jackson's own trees round every fraction to a {@code double},
 * and its {@code BigDecimal} option still rewrites {@code -0.0} and {@code 1e2}.
 */
public final class ExactJson {
  private static final Pattern LONE_SURROGATE = Pattern.compile("\\p{Cs}");

  private ExactJson() {}

  /**
   * Makes a mapper whose trees keep the text of each number. In a {@code Map} or an {@code Object},
   * a fraction is a {@code BigDecimal}.
   *
   * <p>Write trees as bytes: Jackson then escapes a lone surrogate, which {@code String.getBytes}
   * would replace with a question mark.
   */
  public static ObjectMapper newMapper() {
    return new ObjectMapper()
        .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
        .registerModule(
            new SimpleModule("exact numbers")
                .addDeserializer(JsonNode.class, new TreeReader<>(JsonNode.class))
                .addDeserializer(ObjectNode.class, new TreeReader<>(ObjectNode.class))
                .addDeserializer(ArrayNode.class, new TreeReader<>(ArrayNode.class)));
  }

  /** Writes a tree as text that UTF-8 can hold: only lone surrogates become escapes. */
  public static String text(JsonNode tree) {
    String text = tree.toString();
    for (int i = 0; i < text.length(); i++) { // far quicker than the pattern
      if (Character.isSurrogate(text.charAt(i))) {
        return LONE_SURROGATE
            .matcher(text)
            .replaceAll(it -> "\\\\u" + HexFormat.of().toHexDigits(it.group().charAt(0)));
      }
    }
    return text;
  }

  /** Reads trees. The parser bounds their depth, and so the recursion. */
  private static final class TreeReader<T extends JsonNode> extends JsonDeserializer<T> {
    private final Class<T> type;

    TreeReader(Class<T> type) {
      this.type = type;
    }

    @Override
    public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
      JsonToken first = in.currentToken();
      JsonNode tree = read(in, context);
      return type.cast(
          type.isInstance(tree)
              ? tree
              : context.handleUnexpectedToken(context.constructType(type), first, in, null));
    }

    @Override
    public T getNullValue(DeserializationContext context) {
      return type == JsonNode.class ? type.cast(NullNode.instance) : null;
    }

    @Override
    public Object getAbsentValue(DeserializationContext context) {
      return null;
    }

    @Override
    public boolean isCachable() {
      return true;
    }

    private static JsonNode read(JsonParser in, DeserializationContext context) throws IOException {
      return switch (in.currentToken()) {
        case START_OBJECT -> readObject(in, in.nextFieldName(), context);
        case FIELD_NAME -> readObject(in, in.currentName(), context);
        case START_ARRAY -> readArray(in, context);
        case VALUE_STRING -> TextNode.valueOf(in.getText());
        case VALUE_NUMBER_INT -> WrittenNumber.ofInteger(in);
        case VALUE_NUMBER_FLOAT -> WrittenNumber.ofFraction(in.getText());
        default -> JsonNodeDeserializer.getDeserializer(JsonNode.class).deserialize(in, context);
      };
    }

    private static JsonNode readObject(
        JsonParser in, String firstName, DeserializationContext context) throws IOException {
      ObjectNode object = context.getNodeFactory().objectNode();
      for (String name = firstName; name != null; name = in.nextFieldName()) {
        in.nextToken();
        object.set(name, read(in, context));
      }
      return object;
    }

    private static JsonNode readArray(JsonParser in, DeserializationContext context)
        throws IOException {
      ArrayNode array = context.getNodeFactory().arrayNode();
      while (in.nextToken() != JsonToken.END_ARRAY) {
        array.add(read(in, context));
      }
      return array;
    }
  }
}
