package dev.mesh.json.modules;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads a sealed type without {@code @JsonTypeInfo} as the one subtype that has exactly the given
 * fields. An unknown field is not skipped here, because it may belong to a newer subtype.
 */
final class SealedReader extends DelegatingDeserializer {
  private static final long serialVersionUID = 1L;

  private final JavaType sealed;
  private final Map<Class<?>, Set<String>> fieldsOfSubtypes = new ConcurrentHashMap<>();

  SealedReader(JsonDeserializer<?> reader, JavaType sealed) {
    super(reader);
    this.sealed = sealed;
  }

  @Override
  protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> reader) {
    return new SealedReader(reader, sealed);
  }

  @Override
  public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
    if (!in.hasToken(JsonToken.START_OBJECT)) {
      return super.deserialize(in, context);
    }
    TokenBuffer object = context.bufferAsCopyOfValue(in);
    Set<String> fields = fieldsOf(object.asParserOnFirstToken());
    List<Class<?>> fitting =
        subtypesOf(sealed.getRawClass())
            .distinct()
            .filter(it -> fieldsOf(it, context).equals(fields))
            .toList();
    if (fitting.size() != 1) {
      return context.reportInputMismatch(
          sealed,
          "%d subtypes of %s have exactly the fields %s; name the subtypes with @JsonTypeInfo and"
              + " @JsonSubTypes",
          fitting.size(),
          sealed.getRawClass().getSimpleName(),
          fields);
    }
    return context.readValue(
        object.asParserOnFirstToken(), context.constructSpecializedType(sealed, fitting.get(0)));
  }

  private static Stream<Class<?>> subtypesOf(Class<?> type) {
    return type.isSealed() && Modifier.isAbstract(type.getModifiers())
        ? Stream.of(type.getPermittedSubclasses()).flatMap(SealedReader::subtypesOf)
        : Stream.<Class<?>>of(type).filter(it -> !it.isEnum());
  }

  private static Set<String> fieldsOf(JsonParser object) throws IOException {
    Set<String> fields = new TreeSet<>();
    for (String name = object.nextFieldName(); name != null; name = object.nextFieldName()) {
      fields.add(name);
      object.nextToken();
      object.skipChildren();
    }
    return fields;
  }

  private Set<String> fieldsOf(Class<?> subtype, DeserializationContext context) {
    return fieldsOfSubtypes.computeIfAbsent(
        subtype,
        any ->
            context.getConfig().introspect(context.constructType(subtype)).findProperties().stream()
                .filter(BeanPropertyDefinition::couldSerialize)
                .map(BeanPropertyDefinition::getName)
                .collect(Collectors.toSet()));
  }
}
