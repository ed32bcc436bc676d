package dev.mesh.json.modules;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.ContainerDeserializerBase;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.ContainerSerializer;
import com.fasterxml.jackson.databind.ser.ContextualSerializer;
import com.fasterxml.jackson.databind.type.CollectionType;
import com.fasterxml.jackson.databind.type.MapType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The Jackson module that gives sets and maps the same order in every process. It changes only the
 * orders that {@link HashOrder} says would vary: it writes these sorted, and reads them in the
 * order of the JSON. Any other set stays a {@code HashSet}, because running tasks and workers of
 * release 0.4 count on that order.
 */
public final class FixedOrder extends SimpleModule {
  private static final long serialVersionUID = 1L;

  public FixedOrder() {
    super(FixedOrder.class.getName());
    setSerializerModifier(new Writers());
    setDeserializerModifier(new Readers());
  }

  private static final class Writers extends BeanSerializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public JsonSerializer<?> modifyCollectionSerializer(
        SerializationConfig config,
        CollectionType type,
        BeanDescription bean,
        JsonSerializer<?> writer) {
      return type.isTypeOrSubTypeOf(Set.class) ? wrap(type, writer) : writer;
    }

    @Override
    public JsonSerializer<?> modifyMapSerializer(
        SerializationConfig config, MapType type, BeanDescription bean, JsonSerializer<?> writer) {
      return wrap(type, writer);
    }

    private static JsonSerializer<?> wrap(JavaType type, JsonSerializer<?> writer) {
      boolean isPlain =
          Members.isOfJdk(type.getRawClass())
              && writer.getClass().getName().startsWith(JsonSerializer.class.getPackageName());
      return isPlain ? new Sorting(type, writer) : writer;
    }
  }

  private static final class Sorting extends ContainerSerializer<Object>
      implements ContextualSerializer {
    private static final long serialVersionUID = 1L;

    private final JavaType type;
    private final JsonSerializer<Object> writer;

    @SuppressWarnings("unchecked")
    Sorting(JavaType type, JsonSerializer<?> writer) {
      super(type);
      this.type = type;
      this.writer = (JsonSerializer<Object>) writer;
    }

    @Override
    public void serialize(Object value, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      writer.serialize(HashOrder.varies(value) ? sorted(value, provider) : value, out, provider);
    }

    /** Leaves the value as it is, because its class is written too. */
    @Override
    public void serializeWithType(
        Object value, JsonGenerator out, SerializerProvider provider, TypeSerializer types)
        throws IOException {
      writer.serializeWithType(value, out, provider, types);
    }

    private static Object sorted(Object value, SerializerProvider provider) throws IOException {
      List<Object> keys = new ArrayList<>(HashOrder.keysOf(value));
      keys.sort(orderOf(keys, provider));
      if (!(value instanceof Map<?, ?> map)) {
        return keys;
      }
      Map<Object, Object> copy = new LinkedHashMap<>();
      keys.forEach(it -> copy.put(it, map.get(it)));
      return copy.size() == map.size() ? copy : map; // an identity map may have equal keys
    }

    @SuppressWarnings("EnumOrdinal") // the order of an EnumSet, which may be behind a wrapper
    private static Comparator<Object> orderOf(List<Object> keys, SerializerProvider provider)
        throws IOException {
      if (keys.stream().allMatch(Enum.class::isInstance)) {
        return Comparator.comparingInt(it -> ((Enum<?>) it).ordinal());
      } else if (keys.stream().allMatch(String.class::isInstance)) {
        return Comparator.comparing(String.class::cast);
      } else if (keys.stream().allMatch(it -> it instanceof Integer || it instanceof Long)) {
        return Comparator.comparingLong(it -> ((Number) it).longValue());
      }
      IdentityHashMap<Object, String> texts = new IdentityHashMap<>();
      for (Object key : keys) {
        texts.put(key, textOf(key, provider));
      }
      return Comparator.comparing(texts::get);
    }

    private static String textOf(Object key, SerializerProvider provider) throws IOException {
      try {
        return MapKeys.jsonOf(key, provider);
      } catch (JsonMappingException isOnlyKey) {
        return key.toString();
      }
    }

    @Override
    public JsonSerializer<?> createContextual(SerializerProvider provider, BeanProperty property)
        throws JsonMappingException {
      return new Sorting(type, provider.handlePrimaryContextualization(writer, property));
    }

    @Override
    protected ContainerSerializer<?> _withValueTypeSerializer(TypeSerializer types) {
      return writer instanceof ContainerSerializer<?> it
          ? new Sorting(type, it.withValueTypeSerializer(types))
          : this;
    }

    @Override
    public boolean isEmpty(SerializerProvider provider, Object value) {
      return writer.isEmpty(provider, value);
    }

    @Override
    public boolean hasSingleElement(Object value) {
      return HashOrder.keysOf(value).size() == 1;
    }

    @Override
    public JavaType getContentType() {
      return type.getContentType();
    }

    @Override
    public JsonSerializer<?> getContentSerializer() {
      return writer instanceof ContainerSerializer<?> it ? it.getContentSerializer() : null;
    }
  }

  private static final class Readers extends BeanDeserializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public JsonDeserializer<?> modifyCollectionDeserializer(
        DeserializationConfig config,
        CollectionType type,
        BeanDescription bean,
        JsonDeserializer<?> reader) {
      return type.hasRawClass(HashSet.class) ? new Linking(reader, true) : reader;
    }

    @Override
    public JsonDeserializer<?> modifyMapDeserializer(
        DeserializationConfig config,
        MapType type,
        BeanDescription bean,
        JsonDeserializer<?> reader) {
      return type.hasRawClass(HashMap.class) ? new Linking(reader, false) : reader;
    }
  }

  private static final class Linking extends DelegatingDeserializer {
    private static final long serialVersionUID = 1L;

    private final boolean isSet;

    Linking(JsonDeserializer<?> reader, boolean isSet) {
      super(reader);
      this.isSet = isSet;
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> reader) {
      return new Linking(reader, isSet);
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
      if (!isReadAtOnce()) {
        return super.deserialize(in, context);
      } else if (isSet && in.isExpectedStartArrayToken()) {
        Set<Object> linked = new LinkedHashSet<>();
        var _ = super.deserialize(in, context, linked);
        return HashOrder.wouldVary(linked) ? linked : hashed(linked);
      } else if (!isSet && in.isExpectedStartObjectToken()) {
        Map<Object, Object> linked = new LinkedHashMap<>();
        var _ = super.deserialize(in, context, linked);
        return HashOrder.wouldVary(linked.keySet()) ? linked : hashed(linked);
      }
      return super.deserialize(in, context);
    }

    /** Returns false for elements with object ids, which Jackson may add later. */
    private boolean isReadAtOnce() {
      return _delegatee instanceof ContainerDeserializerBase<?> it
          && (it.getContentDeserializer() == null
              || it.getContentDeserializer().getObjectIdReader() == null);
    }

    /** Lets the table grow as in Jackson, because its size decides the order. */
    private static Set<Object> hashed(Collection<Object> elements) {
      Set<Object> set = new HashSet<>();
      set.addAll(elements);
      return set;
    }

    private static Map<Object, Object> hashed(Map<Object, Object> entries) {
      Map<Object, Object> map = new HashMap<>();
      entries.forEach(map::put);
      return map;
    }
  }
}
