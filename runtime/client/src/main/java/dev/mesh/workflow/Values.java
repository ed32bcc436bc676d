package dev.mesh.workflow;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.json.MeshJson;
import java.lang.reflect.Type;
import java.util.Objects;
import org.apiguardian.api.API;

/** Converts typed values to bytes and back: a {@code byte[]} as it is, and all else as JSON. */
@API(status = API.Status.INTERNAL)
public final class Values {
  private Values() {}

  public static byte[] write(Object value) {
    return value instanceof byte[] bytes ? bytes.clone() : MeshJson.write(value);
  }

  /**
   * Reads a value. Any bytes can be read as {@code Void}.
   *
   * @throws IllegalArgumentException if the bytes are not of this type
   */
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  public static <T> T read(byte[] bytes, Type type) {
    if (isJson(type)) {
      return MeshJson.read(bytes, type);
    }
    return type == byte[].class ? (T) bytes : null;
  }

  public static boolean isJson(Type type) {
    return type != byte[].class && type != Void.class && type != void.class;
  }

  public static <T> TypeReference<T> referenceTo(Type type) {
    Objects.requireNonNull(type, "the type is null; write Void.class for none");
    return new TypeReference<T>() {
      @Override
      public Type getType() {
        return type;
      }
    };
  }
}
