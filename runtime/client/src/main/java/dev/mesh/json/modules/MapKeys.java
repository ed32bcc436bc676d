package dev.mesh.json.modules;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.std.StdKeyDeserializers;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.std.StdKeySerializers;
import java.io.IOException;
import java.io.StringWriter;
import java.util.Arrays;
import java.util.stream.Stream;

/**
 * The Jackson module for records and beans as the keys of maps. Jackson writes a key's {@code
 * toString()}, and cannot read a generated one such as {@code Sku[code=book]}. In its place, this
 * writes the key's JSON, or the one text that the key's constructor takes.
 */
public final class MapKeys extends SimpleModule {
  private static final long serialVersionUID = 1L;

  private static final JsonFactory JSON = new JsonFactory();

  public MapKeys() {
    super(MapKeys.class.getName());
    if (!ProcessCompat.isRelease04()) {
      setSerializerModifier(new Writers());
    }
  }

  @Override
  public void setupModule(SetupContext context) {
    super.setupModule(context);
    context.addKeyDeserializers(MapKeys::findReader);
    context.addDeserializationProblemHandler(new MapPairs());
  }

  static String jsonOf(Object value, SerializerProvider provider) throws IOException {
    StringWriter text = new StringWriter();
    try (JsonGenerator out = JSON.createGenerator(text)) {
      out.setCodec(provider.getGenerator() == null ? null : provider.getGenerator().getCodec());
      provider.defaultSerializeValue(value, out);
    }
    return text.toString();
  }

  private static boolean isObject(JavaType type) {
    return !Members.isOfJdk(type.getRawClass()) && !type.isEnumType();
  }

  private static final class Writers extends BeanSerializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public JsonSerializer<?> modifyKeySerializer(
        SerializationConfig config, JavaType type, BeanDescription bean, JsonSerializer<?> writer) {
      return writer instanceof StdKeySerializers.Default && isObject(type) ? new Writer() : writer;
    }
  }

  private static final class Writer extends JsonSerializer<Object> {
    @Override
    public void serialize(Object key, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      String text = key.toString();
      out.writeFieldName(isGenerated(text, key.getClass()) ? nameOf(key, provider) : text);
    }

    /** Knows the texts of {@code Object}, of records, of Lombok and Kotlin, and of editors. */
    private static boolean isGenerated(String text, Class<?> type) {
      int end = text.indexOf(type.getSimpleName()) + type.getSimpleName().length();
      return text.startsWith(type.getName() + "@")
          || (text.contains(type.getSimpleName())
              && text.indexOf('=') > end
              && "[({ ".indexOf(text.charAt(end)) >= 0);
    }

    private static String nameOf(Object key, SerializerProvider provider) throws IOException {
      String json;
      try {
        json = jsonOf(key, provider);
      } catch (IOException hasNoJson) {
        return key.toString();
      }
      boolean takesText =
          Stream.of(key.getClass().getDeclaredConstructors())
              .anyMatch(it -> Arrays.equals(it.getParameterTypes(), new Class<?>[] {String.class}));
      JsonNode fields = Trees.MAPPER.readTree(json);
      return takesText && fields.size() == 1 && fields.iterator().next().isTextual()
          ? fields.iterator().next().textValue()
          : json;
    }
  }

  /** Returns null, and so leaves a key to Jackson, if Jackson has a way to read it. */
  private static KeyDeserializer findReader(
      JavaType type, DeserializationConfig config, BeanDescription bean) {
    boolean isUnreadable =
        isObject(type)
            && config.getAnnotationIntrospector().findKeyDeserializer(bean.getClassInfo()) == null
            && !hasTextReader(type, config);
    return isUnreadable ? new Reader(type) : null;
  }

  private static boolean hasTextReader(JavaType type, DeserializationConfig config) {
    try {
      return StdKeyDeserializers.findStringBasedKeyDeserializer(config, type) != null;
    } catch (IOException | IllegalArgumentException unsuitable) {
      return false;
    }
  }

  private static final class Reader extends KeyDeserializer {
    private final JavaType type;

    Reader(JavaType type) {
      this.type = type;
    }

    @Override
    public Object deserializeKey(String key, DeserializationContext context) throws IOException {
      try (JsonParser in = JSON.createParser(key)) {
        in.setCodec(context.getParser().getCodec());
        in.nextToken();
        return context.readValue(in, type);
      }
    }
  }
}
