package dev.mesh.task.failure;

import dev.mesh.json.MeshJson;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The parts of an error of Spring's HTTP clients that are no plain values. Spring is optional, so
 * this class calls its public methods by reflection.
 */
enum HttpParts {
  HEADERS("org.springframework.http.HttpHeaders"),
  /** A status that has no constant in {@code HttpStatus}. */
  STATUS("org.springframework.http.HttpStatusCode"),
  CHARSET("java.nio.charset.Charset");

  /** The methods by which {@code RestClient} and {@code WebClient} let an error read its body. */
  private static final Set<String> BODY_SETTERS =
      Set.of("setBodyConvertFunction", "setBodyDecodeFunction");

  final String className;

  HttpParts(String className) {
    this.className = className;
  }

  static Optional<HttpParts> of(Object value) {
    return Stream.of(values()).filter(it -> it.isSupertypeOf(value.getClass())).findFirst();
  }

  private boolean isSupertypeOf(Class<?> type) {
    return type != null
        && (type.getName().equals(className)
            || isSupertypeOf(type.getSuperclass())
            || Stream.of(type.getInterfaces()).anyMatch(this::isSupertypeOf));
  }

  static HttpParts named(String className) {
    return Stream.of(values())
        .filter(it -> it.className.equals(className))
        .findFirst()
        .orElseThrow(() -> new UnreadableFailure("this release stores no " + className));
  }

  Object plainFormOf(Object part, Class<?> type) throws ReflectiveOperationException {
    return switch (this) {
      case HEADERS -> {
        Map<String, List<String>> all = new LinkedHashMap<>();
        BiConsumer<String, List<String>> add =
            (name, lines) -> all.put(name, new ArrayList<>(lines));
        type.getMethod("forEach", BiConsumer.class).invoke(part, add);
        yield all;
      }
      case STATUS -> type.getMethod("value").invoke(part);
      case CHARSET -> ((Charset) part).name();
    };
  }

  Object create(Class<?> type, Object plain) throws ReflectiveOperationException {
    return switch (this) {
      case HEADERS -> {
        Object headers = type.getConstructor().newInstance();
        type.getMethod("putAll", Map.class).invoke(headers, plain);
        yield headers;
      }
      case STATUS -> type.getMethod("valueOf", int.class).invoke(null, plain);
      case CHARSET -> Charset.forName((String) plain);
    };
  }

  /** Lets {@code getResponseBodyAs} use the mesh's mapper, because the client's is not stored. */
  static void addBodyReader(Throwable failure) throws ReflectiveOperationException {
    for (Method it : failure.getClass().getMethods()) {
      if (BODY_SETTERS.contains(it.getName())
          && it.getDeclaringClass().getName().startsWith("org.springframework.web.")) {
        Function<Object, Object> reader = wanted -> bodyOf(failure, it.getDeclaringClass(), wanted);
        it.invoke(failure, reader);
      }
    }
  }

  /** Reads the body as the type in a {@code ResolvableType}. Returns null for an empty body. */
  private static Object bodyOf(Throwable failure, Class<?> owner, Object wanted) {
    try {
      Class<?> resolvable =
          Class.forName("org.springframework.core.ResolvableType", false, owner.getClassLoader());
      Type type = (Type) resolvable.getMethod("getType").invoke(wanted);
      byte[] body = (byte[]) owner.getMethod("getResponseBodyAsByteArray").invoke(failure);
      if (body == null || body.length == 0) {
        return null;
      } else if (type == byte[].class) {
        return body;
      }
      String text =
          (String)
              owner
                  .getMethod("getResponseBodyAsString", Charset.class)
                  .invoke(failure, StandardCharsets.UTF_8);
      return type == String.class
          ? text
          : MeshJson.<Object>read(text.getBytes(StandardCharsets.UTF_8), type);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "this release of Spring does not show the body of a %s; read it inside the step"
              .formatted(owner.getSimpleName()),
          e);
    }
  }
}
