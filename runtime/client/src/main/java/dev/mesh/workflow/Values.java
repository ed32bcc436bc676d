package dev.mesh.workflow;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.json.MeshJson;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.json.roundtrip.WrittenValue.Classes;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import org.apiguardian.api.API;

/** Converts typed values to bytes and back: a {@code byte[]} as it is, and all else as JSON. */
@API(status = API.Status.INTERNAL)
public final class Values {
  private Values() {}

  /**
   * Writes a value that any program may read.
   *
   * @throws IllegalArgumentException if it cannot be written
   */
  public static WrittenValue write(Object value, Type type, Classes classes) {
    if (value == null && type == byte[].class) {
      throw new IllegalArgumentException("cannot store null as a byte[]; use an empty array");
    }
    return value instanceof byte[] bytes
        ? WrittenValue.raw(bytes)
        : WrittenValue.of(value, Optional.of(type).filter(Values::isJson), classes);
  }

  /**
   * Reads a value. Any bytes can be read as {@code Void}.
   *
   * @throws IllegalArgumentException if the bytes are not of this type
   */
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  public static <T> T read(byte[] bytes, Type type) {
    if (isPlainText(bytes, type)) {
      return (T) new String(bytes, StandardCharsets.UTF_8);
    } else if (isJson(type) && !isAbsent(bytes, type)) {
      return MeshJson.read(bytes, type);
    }
    return type == byte[].class ? (T) bytes : null;
  }

  /**
   * Returns whether a {@code String} has come without JSON's quotes, as HTTP and commands send it.
   */
  public static boolean isPlainText(byte[] bytes, Type type) {
    if (type != String.class) {
      return false;
    }
    String text = new String(bytes, StandardCharsets.UTF_8);
    if (!Arrays.equals(bytes, text.getBytes(StandardCharsets.UTF_8))) {
      return false;
    } else if (!text.startsWith("\"") && !text.equals("null")) {
      return true;
    }
    try {
      MeshJson.read(bytes, type);
      return !text.stripTrailing().endsWith("\"") && !text.equals("null");
    } catch (IllegalArgumentException noJson) {
      return true;
    }
  }

  /** Returns whether an {@code Object} was not sent, and so is null. */
  static boolean isAbsent(byte[] bytes, Type type) {
    return bytes.length == 0 && type == Object.class;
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
