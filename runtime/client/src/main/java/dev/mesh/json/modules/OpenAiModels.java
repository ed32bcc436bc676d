package dev.mesh.json.modules;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.Serializers;
import java.io.IOException;

/**
 * The Jackson module that leaves the models of openai-java to that library's mapper. Any other
 * mapper adds fields to these models, and may choose other variants of their unions.
 */
public final class OpenAiModels extends SimpleModule {
  private static final long serialVersionUID = 1L;

  public OpenAiModels() {
    super(OpenAiModels.class.getName());
  }

  public static boolean isModel(Class<?> type) {
    return type.getName().startsWith("com.openai.models.") && !type.isEnum();
  }

  /** Returns the public mapper for a class of that library, which is no dependency. */
  public static ObjectMapper mapperFor(Class<?> type) {
    try {
      Class<?> owner = Class.forName("com.openai.core.ObjectMappers", true, type.getClassLoader());
      return (ObjectMapper) owner.getMethod("jsonMapper").invoke(null);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(
          "this release of openai-java shows no mapper for %s; copy its fields into a record"
              .formatted(type.getSimpleName()),
          e);
    }
  }

  @Override
  public void setupModule(SetupContext context) {
    context.addSerializers(
        new Serializers.Base() {
          @Override
          public JsonSerializer<?> findSerializer(
              SerializationConfig config, JavaType type, BeanDescription bean) {
            return isModel(type.getRawClass()) ? new Writer() : null;
          }
        });
    context.addDeserializers(
        new Deserializers.Base() {
          @Override
          public JsonDeserializer<?> findBeanDeserializer(
              JavaType type, DeserializationConfig config, BeanDescription bean) {
            return isModel(type.getRawClass()) ? new Reader(type) : null;
          }
        });
  }

  private static final class Writer extends JsonSerializer<Object> {
    @Override
    public void serialize(Object model, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      mapperFor(model.getClass()).writeValue(out, model);
    }
  }

  private static final class Reader extends JsonDeserializer<Object> {
    private final JavaType type;

    Reader(JavaType type) {
      this.type = type;
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
      return mapperFor(type.getRawClass()).treeToValue(context.readTree(in), type);
    }
  }
}
