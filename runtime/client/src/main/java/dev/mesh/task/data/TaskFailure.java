package dev.mesh.task.data;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.wire.ExactJson;
import java.util.Map;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * The exception with which a task of an exact kind has failed, in a form that all languages share.
 * Immutable.
 */
public final class TaskFailure {
  private static final ObjectMapper MAPPER = ExactJson.newMapper();

  private final String type;
  private final JsonNode fields;

  private TaskFailure(String type, JsonNode fields) {
    this.type = type;
    this.fields = fields.isObject() ? fields : MAPPER.createObjectNode();
  }

  /** Finds the failure in the JSON that a library stores of an exception. */
  @API(status = API.Status.INTERNAL)
  public static Optional<TaskFailure> inException(String json) {
    return readAt(json, "/error");
  }

  /** Reads the text of {@link #toJson}. */
  @API(status = API.Status.INTERNAL)
  public static Optional<TaskFailure> read(String json) {
    return readAt(json, "");
  }

  /** Never fails, because any worker may have written the text. */
  private static Optional<TaskFailure> readAt(String json, String pointer) {
    try {
      JsonNode error = MAPPER.readTree(json).at(pointer);
      return Optional.ofNullable(error.path("type").textValue())
          .map(type -> new TaskFailure(type, error.path("fields")));
    } catch (JsonProcessingException otherForm) {
      return Optional.empty();
    }
  }

  /** Returns the simple name of the exception's class. */
  public String type() {
    return type;
  }

  /**
   * Returns a copy of the exception's fields, as texts, numbers, booleans, lists, maps and nulls.
   */
  public Map<String, Object> fields() {
    return MAPPER.convertValue(fields, new TypeReference<>() {});
  }

  @API(status = API.Status.INTERNAL)
  public JsonNode toJson() {
    return MAPPER.createObjectNode().put("type", type).set("fields", fields.deepCopy());
  }

  @Override
  public String toString() {
    return fields.isEmpty() ? type : type + " " + fields;
  }
}
