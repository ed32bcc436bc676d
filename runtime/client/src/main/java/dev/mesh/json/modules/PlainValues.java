package dev.mesh.json.modules;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.CreatorProperty;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.impl.NullsConstantProvider;
import com.fasterxml.jackson.databind.deser.impl.SetterlessProperty;
import com.fasterxml.jackson.databind.deser.std.JsonNodeDeserializer;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.ArrayType;
import com.fasterxml.jackson.databind.type.ReferenceType;
import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * The Jackson module of the default mapper. It adds {@link ExactReader} for numbers and {@link
 * SealedReader} for sealed types, lets an {@code Object} hold Java's own maps and lists, and gives
 * {@link Bytes} the form of a {@code byte[]}.
 */
public final class PlainValues extends SimpleModule {
  private static final long serialVersionUID = 1L;

  public PlainValues() {
    super(PlainValues.class.getName());
    setDeserializerModifier(new Wrappers());
    addValueInstantiator(LinkedHashMap.class, new AnyCaseMap.Creator());
    setMixInAnnotation(Bytes.class, AsArray.class);
  }

  @Override
  public void setupModule(SetupContext context) {
    super.setupModule(context);
    context.addDeserializers(new Untyped());
  }

  /** The annotations for {@link Bytes}, whose own module does not know Jackson. */
  abstract static class AsArray {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static Bytes wrap(byte[] array) {
      return Bytes.wrap(array);
    }

    @JsonValue
    abstract byte[] toArray();
  }

  private static final class Untyped extends Deserializers.Base {
    /** Overrules the module for Scala, which Pekko brings, and which case classes need. */
    @Override
    public JsonDeserializer<?> findBeanDeserializer(
        JavaType type, DeserializationConfig config, BeanDescription bean) {
      return type.isJavaLangObject() ? new UntypedReader() : null;
    }

    @Override
    public JsonDeserializer<?> findTreeNodeDeserializer(
        Class<? extends JsonNode> type, DeserializationConfig config, BeanDescription bean) {
      return new ExactReader(JsonNodeDeserializer.getDeserializer(type), type);
    }
  }

  private static final class Wrappers extends BeanDeserializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public JsonDeserializer<?> modifyDeserializer(
        DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> reader) {
      Class<?> type = bean.getBeanClass();
      if (type.isSealed() && reader instanceof AbstractDeserializer) {
        return new SealedReader(reader, bean.getType());
      }
      return ExactReader.isNeededFor(type) ? new ExactReader(reader, type) : reader;
    }

    @Override
    public JsonDeserializer<?> modifyArrayDeserializer(
        DeserializationConfig config,
        ArrayType type,
        BeanDescription bean,
        JsonDeserializer<?> reader) {
      JavaType element = type.getContentType();
      return element.isPrimitive() ? new ExactReader(reader, element.getRawClass()) : reader;
    }

    @Override
    public JsonDeserializer<?> modifyReferenceDeserializer(
        DeserializationConfig config,
        ReferenceType type,
        BeanDescription bean,
        JsonDeserializer<?> reader) {
      Class<?> optional = type.getRawClass();
      return ExactReader.isNeededFor(optional) ? new ExactReader(reader, optional) : reader;
    }

    /**
     * Lets a primitive field keep its initial value if the JSON has null, as if it were absent.
     * Adds each {@link GetterProperty}.
     */
    @Override
    public BeanDeserializerBuilder updateBuilder(
        DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
      List<SettableBeanProperty> all = new ArrayList<>();
      builder.getProperties().forEachRemaining(all::add);
      all.stream()
          .filter(it -> it.getType().isPrimitive() && !(it instanceof CreatorProperty))
          .forEach(it ->
              builder.addOrReplaceProperty(
                  it.withNullProvider(NullsConstantProvider.skipper()), true));
      all.stream()
          .filter(SetterlessProperty.class::isInstance)
          .forEach(it -> builder.addOrReplaceProperty(new GetterProperty(it), true));
      return builder;
    }

    /** Keeps Jackson from adding to a collection that a record's getter has derived. */
    @Override
    public List<BeanPropertyDefinition> updateProperties(
        DeserializationConfig config, BeanDescription bean, List<BeanPropertyDefinition> all) {
      return bean.isRecordType()
          ? all.stream().filter(BeanPropertyDefinition::couldDeserialize).toList()
          : all;
    }
  }
}
