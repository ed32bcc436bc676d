package dev.mesh.json;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.json.modules.Trailer;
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
    Objects.requireNonNull(mapper, "mapper");
    return new ValueMapper() {
      @Override
      public byte[] write(Object value) throws Exception {
        return mapper.writeValueAsBytes(value);
      }

      @Override
      public byte[] write(Object value, Type type) throws Exception {
        if (value == null || type instanceof Class) {
          return write(value);
        }
        try {
          // The declared type alone would leave out the fields of a subclass.
          JavaType own =
              mapper
                  .getTypeFactory()
                  .constructSpecializedType(mapper.constructType(type), value.getClass());
          return mapper.writer().forType(own).writeValueAsBytes(value);
        } catch (IllegalArgumentException | ClassCastException | JsonMappingException isOtherType) {
          return write(value);
        }
      }

      @Override
      public Object read(byte[] json, Type type) throws Exception {
        Trailer trailer = Trailer.after(json);
        JavaType own = mapper.constructType(type);
        return trailer.classes().isEmpty()
            ? mapper.readValue(json, own)
            : mapper.readerFor(own).withAttribute(Trailer.class, trailer).readValue(json);
      }
    };
  }
}
