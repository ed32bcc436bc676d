package dev.mesh.task.failure;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The class and the fields of an exception as plain JSON, which any language can read. They come
 * from the tree of {@link ValueWriter}, so a value that the mapper encrypts is left out.
 */
public final class ErrorSummary {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
  private static final Set<String> NUMBERS =
      Set.of("Byte", "Short", "Integer", "Long", "Float", "Double", "BigInteger", "BigDecimal");
  private static final List<String> OF_THROWABLE =
      List.of(ExceptionFields.MESSAGE, ExceptionFields.CAUSE, ExceptionFields.SUPPRESSED);

  private ErrorSummary() {}

  /**
   * Returns an entry with the field {@code error}, and then smaller forms for a note that has too
   * little room.
   */
  public static Stream<Bytes> formsOf(Bytes entry, Class<?> type) {
    ObjectNode whole = (ObjectNode) JsonValues.read(entry, JsonNode.class);
    ObjectNode brief = JSON.objectNode().set("message", whole.get("message"));
    ObjectNode fields = fieldsOf(whole.path("data")).remove(OF_THROWABLE);
    return Stream.of(whole, brief)
        .flatMap(it -> Stream.of(with(it, type, fields), with(it, type, JSON.objectNode())));
  }

  private static Bytes with(ObjectNode entry, Class<?> type, ObjectNode fields) {
    entry.putObject("error").put("type", type.getSimpleName()).set("fields", fields);
    return JsonValues.write(entry);
  }

  private static ObjectNode fieldsOf(JsonNode node) {
    ObjectNode fields = JSON.objectNode();
    node.path("fields")
        .forEachEntry((name, value) -> plain(value).ifPresent(it -> fields.set(name, it)));
    return fields;
  }

  private static Optional<JsonNode> plain(JsonNode node) {
    if (!node.isObject()) {
      return Optional.of(node);
    } else if (node.has("optional")) {
      return plain(node.get("optional"));
    } else if (node.has("text")) {
      return Optional.of(leaf(node.path("leaf").asText(), node.get("text").asText()));
    } else if (node.has("record")) {
      return Optional.of(fieldsOf(node));
    }
    return node.has("items") ? Optional.of(itemsOf(node)) : Optional.empty();
  }

  private static JsonNode leaf(String type, String text) {
    if (NUMBERS.contains(type) && Character.isDigit(text.charAt(text.length() - 1))) { // not NaN
      return JSON.numberNode(new BigDecimal(text));
    }
    return type.equals("Boolean")
        ? JSON.booleanNode(Boolean.parseBoolean(text))
        : JSON.textNode(text);
  }

  private static JsonNode itemsOf(JsonNode node) {
    ArrayNode items = JSON.arrayNode();
    node.get("items").forEach(it -> items.add(plain(it).orElse(JSON.nullNode())));
    if (!node.has("container")
        || !Map.class.isAssignableFrom(Containers.named(node.get("container").asText()).type())) {
      return items;
    }
    ObjectNode map = JSON.objectNode();
    for (int i = 0; i < items.size(); i += 2) {
      JsonNode key = items.get(i);
      map.set(key.isTextual() ? key.asText() : key.toString(), items.get(i + 1));
    }
    return map;
  }
}
