package dev.mesh.persistence.serialization;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.lang.reflect.Type;

/** Converts application objects to and from JSON. */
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
    return JsonValues.<T>readAs(json, type);
  }

  /** Reads an object of any type. The caller makes sure that {@code T} is that type. */
  @SuppressWarnings("TypeParameterUnusedInFormals")
  public static <T> T readAs(Bytes json, Type type) {
    JavaType full = MAPPER.constructType(type);
    try {
      return MAPPER.readValue(json.toArray(), full);
    } catch (IOException e) {
      String why = e instanceof JsonProcessingException it ? it.getOriginalMessage() : e.toString();
      throw new IllegalArgumentException(
          "cannot read a %s from JSON: %s".formatted(full.getRawClass().getSimpleName(), why), e);
    }
  }
}
