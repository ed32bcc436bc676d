package dev.mesh.json;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import dev.mesh.json.modules.Trailer;
import java.io.IOException;
import java.lang.reflect.Type;

/** A mapper of Jackson 2, whose modules get the {@link Trailer} of a value as an attribute. */
record JacksonMapper(ObjectMapper mapper) implements ValueMapper {
  @Override
  public byte[] write(Object value) throws Exception {
    return mapper.writeValueAsBytes(value);
  }

  @Override
  public byte[] write(Object value, Type type) throws Exception {
    return value == null || type instanceof Class ? write(value) : write(value, type, Trailer.NONE);
  }

  byte[] write(Object value, Type type, Trailer trailer) throws IOException {
    ObjectWriter writer = mapper.writer().withAttribute(Trailer.class, trailer);
    if (type instanceof Class) {
      return writer.writeValueAsBytes(value);
    }
    try {
      // The declared type alone would leave out the fields of a subclass.
      JavaType own =
          mapper
              .getTypeFactory()
              .constructSpecializedType(mapper.constructType(type), value.getClass());
      return writer.forType(own).writeValueAsBytes(value);
    } catch (IllegalArgumentException | ClassCastException | JsonMappingException isOtherType) {
      return writer.writeValueAsBytes(value);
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
}
