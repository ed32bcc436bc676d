package dev.mesh.json.modules;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.Serializers;
import java.io.IOException;

/**
 * The Jackson module for the {@code JsonNode} of Jackson 3, which Spring Boot 4 gives to
 * applications. It uses reflection, so that no application needs Jackson 3.
 */
public final class Jackson3Trees extends SimpleModule {
  private static final long serialVersionUID = 1L;

  private static final String NODE = "tools.jackson.databind.JsonNode";
  private static final String MAPPER = "tools.jackson.databind.json.JsonMapper";

  public Jackson3Trees() {
    super(Jackson3Trees.class.getName());
  }

  public static boolean isTree(Class<?> type) {
    return type != null && (type.getName().equals(NODE) || isTree(type.getSuperclass()));
  }

  @Override
  public void setupModule(SetupContext context) {
    context.addSerializers(
        new Serializers.Base() {
          @Override
          public JsonSerializer<?> findSerializer(
              SerializationConfig config, JavaType type, BeanDescription bean) {
            return isTree(type.getRawClass()) ? new Writer() : null;
          }
        });
    context.addDeserializers(
        new Deserializers.Base() {
          @Override
          public JsonDeserializer<?> findBeanDeserializer(
              JavaType type, DeserializationConfig config, BeanDescription bean) {
            return isTree(type.getRawClass()) ? new Reader(type.getRawClass()) : null;
          }
        });
  }

  private static final class Writer extends JsonSerializer<Object> {
    @Override
    public void serialize(Object tree, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      String json = tree.toString();
      out.writeRawValue(json.isEmpty() ? "null" : json); // a missing node has no text
    }
  }

  private static final class Reader extends JsonDeserializer<Object> {
    private final Class<?> type;

    Reader(Class<?> type) {
      this.type = type;
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
      Object plain = context.readValue(in, Object.class);
      try {
        Class<?> mappers = Class.forName(MAPPER, true, type.getClassLoader());
        Object mapper = mappers.getMethod("shared").invoke(null);
        Object tree = mappers.getMethod("valueToTree", Object.class).invoke(mapper, plain);
        return type.isInstance(tree)
            ? tree
            : context.reportInputMismatch(type, "it is no %s", type.getSimpleName());
      } catch (ReflectiveOperationException e) {
        throw JsonMappingException.from(in, "Jackson 3 cannot make a tree of it", e);
      }
    }
  }
}
