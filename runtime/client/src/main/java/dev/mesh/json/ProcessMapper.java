package dev.mesh.json;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonMappingException;
import dev.mesh.json.modules.ProcessCompat;
import dev.mesh.json.modules.Trailer;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.Objects;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/** The mapper of this JVM, with the calls that {@link MeshJson} does not offer to applications. */
@API(status = API.Status.INTERNAL)
public final class ProcessMapper {
  static final ValueMapper DEFAULT = ValueMapper.of(MeshJson.newMapper());

  static volatile ValueMapper mapper = DEFAULT;

  private ProcessMapper() {}

  public static byte[] write(Object value, Type type) {
    try {
      return ProcessCompat.isRelease04() ? mapper.write(value) : mapper.write(value, type);
    } catch (Exception e) {
      throw unwritable(value, e);
    }
  }

  /** Writes a value in the form that a trailer announces, and appends that trailer. */
  public static byte[] write(Object value, Type type, Trailer trailer) throws IOException {
    return trailer.appendTo(
        mapper instanceof JacksonMapper it ? it.write(value, type, trailer) : write(value, type));
  }

  static IllegalArgumentException unwritable(Object value, Exception e) {
    String type = value == null ? "null" : value.getClass().getSimpleName();
    return new IllegalArgumentException("cannot write %s as JSON: %s".formatted(type, why(e)), e);
  }

  /** Reads JSON that was written from this type just now. */
  public static Object readUnchecked(byte[] json, Type type) throws Exception {
    return mapper.read(json, type);
  }

  static String why(Exception failure) {
    if (failure instanceof JsonMappingException it && !it.getPath().isEmpty()) {
      return it.getPath().stream()
          .map(part -> Objects.toString(part.getFieldName(), "" + part.getIndex()))
          .collect(Collectors.joining(".", "at '", "': " + it.getOriginalMessage()));
    }
    return failure instanceof JsonProcessingException it
        ? it.getOriginalMessage()
        : Objects.toString(failure.getMessage(), failure.toString());
  }
}
