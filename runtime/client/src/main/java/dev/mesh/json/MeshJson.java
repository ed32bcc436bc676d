package dev.mesh.json;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.type.TypeFactory;
import dev.mesh.json.modules.FineTimestamps;
import dev.mesh.json.modules.FixedOrder;
import dev.mesh.json.modules.FluentAccessors;
import dev.mesh.json.modules.Jackson3Trees;
import dev.mesh.json.modules.MapKeys;
import dev.mesh.json.modules.OpenAiModels;
import dev.mesh.json.modules.PlainValues;
import dev.mesh.json.modules.ProcessCompat;
import java.lang.reflect.Type;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Objects;

/**
 * The JSON of payloads, results, steps, signals, published states and typed memories.
 *
 * <pre>{@code
 * record Approval(String by) {}
 * MeshJson.use(ValueMapper.of(MeshJson.newMapper().setDefaultLeniency(false))); // optional
 * byte[] json = MeshJson.write(new Approval("Ada"));
 * Approval approval = MeshJson.read(json, Approval.class);
 * }</pre>
 *
 * <p>One mapper serves all peers and clients of a JVM, because a task gets its payload before it
 * belongs to any mesh. Thread-safe.
 */
public final class MeshJson {
  private MeshJson() {}

  /**
   * Replaces the mapper. Call this before the application makes tasks or registers handlers. The
   * new mapper must be able to read the tasks and values that are stored already.
   */
  public static void use(ValueMapper own) {
    ProcessMapper.mapper = Objects.requireNonNull(own, "own");
  }

  /** Goes back to the default mapper. */
  public static void useDefault() {
    ProcessMapper.mapper = ProcessMapper.DEFAULT;
  }

  /**
   * Makes a mapper like the default one, for an application that wants to add to it. It has the
   * Jackson modules on the class path, skips unknown fields, keeps zones and offsets, gives sets
   * and maps the same order in every process, and refuses a value that its type cannot hold.
   */
  public static ObjectMapper newMapper() {
    // A later module comes before the earlier ones, so any other reader of keys is preferred.
    JsonMapper.Builder builder =
        asInRelease04(
                new JsonMapper.Builder(new NestingMapper())
                    .addModule(new MapKeys())
                    .addModule(new OpenAiModels()))
            .addModule(new FineTimestamps())
            .addModule(new FixedOrder())
            .addModule(new Jackson3Trees());
    if (!ProcessCompat.isRelease04()) {
      builder.addModule(new FluentAccessors.Setup());
    }
    return builder.build();
  }

  /** Adds the modules and settings that release 0.4 had. */
  static JsonMapper.Builder asInRelease04(JsonMapper.Builder builder) {
    JsonFormat.Value text = JsonFormat.Value.forShape(JsonFormat.Shape.STRING);
    return builder
        .findAndAddModules()
        .addModule(new PlainValues())
        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
        // Other times stay numbers: workers in other languages and stored tasks rely on that form.
        .withConfigOverride(ZonedDateTime.class, it -> it.setFormat(text))
        .withConfigOverride(OffsetDateTime.class, it -> it.setFormat(text))
        .enable(SerializationFeature.WRITE_DATES_WITH_ZONE_ID)
        .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
  }

  /**
   * Writes an object, such as the value of a signal.
   *
   * @throws IllegalArgumentException if the mapper cannot write it
   */
  public static byte[] write(Object value) {
    try {
      return ProcessMapper.mapper.write(value);
    } catch (Exception e) {
      throw ProcessMapper.unwritable(value, e);
    }
  }

  /**
   * Reads an object.
   *
   * @throws IllegalArgumentException if the bytes are not JSON of this type
   */
  public static <T> T read(byte[] json, Class<T> type) {
    return MeshJson.<T>read(json, (Type) type);
  }

  /**
   * Reads an object of any type. The caller makes sure that {@code T} is that type.
   *
   * @throws IllegalArgumentException if the bytes are not JSON of this type
   */
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  public static <T> T read(byte[] json, Type type) {
    try {
      Object value = ProcessMapper.mapper.read(json, type);
      Views.checkSomeAreKnown(json, value, type);
      return (T) value;
    } catch (Exception e) {
      String name = TypeFactory.rawClass(type).getSimpleName();
      throw new IllegalArgumentException(
          "cannot read the JSON as %s: %s".formatted(name, ProcessMapper.why(e)), e);
    }
  }
}
