package dev.mesh.task.failure;

import dev.mesh.json.MeshJson;
import dev.mesh.json.modules.OpenAiModels;
import dev.mesh.protocols.directory.Behaviour;
import java.io.IOException;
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
 * The parts of the errors of Spring's HTTP clients, openai-java and PostgreSQL's driver that are no
 * plain values. These libraries are optional, so this class calls their public methods by
 * reflection.
 */
enum ClientParts {
  HEADERS("org.springframework.http.HttpHeaders"),
  /** A status that has no constant in {@code HttpStatus}. */
  STATUS("org.springframework.http.HttpStatusCode"),
  CHARSET("java.nio.charset.Charset"),
  OPENAI_HEADERS("com.openai.core.http.Headers"),
  OPENAI_ERROR("com.openai.models.ErrorObject"),
  // A subclass stands before its superclass.
  OPENAI_MISSING("com.openai.core.JsonMissing"),
  OPENAI_JSON("com.openai.core.JsonValue"),
  OPENAI_FIELD("com.openai.core.JsonField"),
  POSTGRES_MESSAGE("org.postgresql.util.ServerErrorMessage");

  /**
   * The field of a node for the parts that release 0.6 knows. That release refuses others there.
   */
  static final String HTTP = "http";

  static final String CLIENT = "client";

  /** The fields of an error in PostgreSQL's protocol: each one's code, and its getter. */
  private static final List<String> POSTGRES_FIELDS =
      List.of(
          "S Severity",
          "C SQLState",
          "M Message",
          "D Detail",
          "H Hint",
          "P Position",
          "p InternalPosition",
          "q InternalQuery",
          "W Where",
          "s Schema",
          "t Table",
          "c Column",
          "d Datatype",
          "n Constraint",
          "F File",
          "L Line",
          "R Routine");

  /** The methods by which {@code RestClient} and {@code WebClient} let an error read its body. */
  private static final Set<String> BODY_SETTERS =
      Set.of("setBodyConvertFunction", "setBodyDecodeFunction");

  final String className;

  ClientParts(String className) {
    this.className = className;
  }

  /** Returns the parts that an exact run stores at a feature level. */
  static List<ClientParts> at(int level) {
    return Stream.of(values())
        .filter(it -> it.field().equals(HTTP) || Behaviour.CLIENT_DETAILS.isAt(level))
        .toList();
  }

  String field() {
    return this == HEADERS || this == STATUS || this == CHARSET ? HTTP : CLIENT;
  }

  boolean isSupertypeOf(Class<?> type) {
    return type != null
        && (type.getName().equals(className)
            || isSupertypeOf(type.getSuperclass())
            || Stream.of(type.getInterfaces()).anyMatch(this::isSupertypeOf));
  }

  static ClientParts named(String className) {
    return Stream.of(values())
        .filter(it -> it.className.equals(className))
        .findFirst()
        .orElseThrow(() -> new UnreadableFailure("this release stores no " + className));
  }

  Object plainFormOf(Object part, Class<?> type) throws IOException, ReflectiveOperationException {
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
      case OPENAI_HEADERS -> {
        Map<Object, Object> all = new LinkedHashMap<>();
        for (Object name : (Set<?>) type.getMethod("names").invoke(part)) {
          all.put(name, type.getMethod("values", String.class).invoke(part, name));
        }
        yield all;
      }
      case OPENAI_ERROR, OPENAI_JSON -> OpenAiModels.mapperFor(type).writeValueAsString(part);
      case OPENAI_MISSING -> "";
      case OPENAI_FIELD -> ((Optional<?>) type.getMethod("asKnown").invoke(part)).orElseThrow();
      case POSTGRES_MESSAGE -> {
        StringBuilder message = new StringBuilder();
        for (String field : POSTGRES_FIELDS) {
          Object value = type.getMethod("get" + field.substring(2)).invoke(part);
          if (value != null && !value.equals(0)) {
            message.append(field.charAt(0)).append(value).append('\0');
          }
        }
        yield message.toString();
      }
    };
  }

  Object create(Class<?> type, Object plain) throws IOException, ReflectiveOperationException {
    return switch (this) {
      case HEADERS -> {
        Object headers = type.getConstructor().newInstance();
        type.getMethod("putAll", Map.class).invoke(headers, plain);
        yield headers;
      }
      case STATUS -> type.getMethod("valueOf", int.class).invoke(null, plain);
      case CHARSET -> Charset.forName((String) plain);
      case OPENAI_HEADERS -> {
        Object builder = type.getMethod("builder").invoke(null);
        builder.getClass().getMethod("putAll", Map.class).invoke(builder, plain);
        yield builder.getClass().getMethod("build").invoke(builder);
      }
      case OPENAI_ERROR, OPENAI_JSON ->
          OpenAiModels.mapperFor(type).readValue((String) plain, type);
      case OPENAI_MISSING -> type.getMethod("of").invoke(null);
      case OPENAI_FIELD -> type.getMethod("of", Object.class).invoke(null, plain);
      case POSTGRES_MESSAGE -> type.getConstructor(String.class).newInstance(plain);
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
