package dev.mesh.json;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.lang.reflect.Type;
import java.util.Objects;

/**
 * Writes and reads the objects of an application as JSON in UTF-8, with any library. It must be
 * thread-safe. Give it to {@link MeshJson#use}.
 */
public interface ValueMapper {
  /** Writes an object, which may be null. */
  byte[] write(Object value) throws Exception;

  /**
   * Writes an object that will be read as a type, which may be generic. A list needs that type to
   * name the subtypes of its elements.
   */
  default byte[] write(Object value, Type type) throws Exception {
    return write(value);
  }

  /** Reads an object of a type, which may be generic. */
  Object read(byte[] json, Type type) throws Exception;

  /** Adapts a mapper of Jackson 2, with its configuration as it is. */
  static ValueMapper of(ObjectMapper mapper) {
    return new JacksonMapper(Objects.requireNonNull(mapper, "mapper"));
  }
}
