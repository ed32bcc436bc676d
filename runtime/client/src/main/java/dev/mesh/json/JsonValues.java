package dev.mesh.json;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import dev.mesh.protocols.Bytes;
import java.io.IOException;
import org.apiguardian.api.API;

/** Converts the mesh's own stored records to and from JSON. No application can change this form. */
@API(status = API.Status.INTERNAL)
public final class JsonValues {
  /**
   * The mapper uses all Jackson modules on the class path, such as the module for {@code
   * java.time}.
   */
  private static final ObjectMapper MAPPER = JsonMapper.builder().findAndAddModules().build();

  private JsonValues() {}

  /**
   * Writes an object.
   *
   * @throws IllegalArgumentException if Jackson cannot write it
   */
  public static Bytes write(Object value) {
    try {
      return Bytes.wrap(MAPPER.writeValueAsBytes(value));
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(
          "cannot write %s as JSON: %s"
              .formatted(value.getClass().getSimpleName(), e.getOriginalMessage()),
          e);
    }
  }

  /**
   * Reads an object.
   *
   * @throws IllegalArgumentException if the bytes are not valid JSON for {@code type}
   */
  public static <T> T read(Bytes json, Class<T> type) {
    try {
      return MAPPER.readValue(json.toArray(), type);
    } catch (IOException e) {
      String why = e instanceof JsonProcessingException it ? it.getOriginalMessage() : e.toString();
      throw new IllegalArgumentException(
          "cannot read the JSON as %s: %s".formatted(type.getSimpleName(), why), e);
    }
  }
}
