package dev.mesh.langchain4j;

import dev.langchain4j.agent.tool.SearchBehavior;
import dev.langchain4j.data.audio.Audio;
import dev.langchain4j.data.image.Image;
import dev.langchain4j.data.message.AudioContent;
import dev.langchain4j.data.message.ChatMessageSerializer;
import dev.langchain4j.data.message.ImageContent;
import dev.langchain4j.data.message.UserMessage;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Keeps the classes of those values in attributes and metadata that JSON alone would lose. */
final class Attributes {
  private record Form<T>(
      String key, Class<T> type, Function<T, String> writer, Function<String, T> reader) {
    Object pack(Object value) {
      return Map.of(key, writer.apply(type.cast(value)));
    }
  }

  private static final List<Form<?>> FORMS =
      List.of(
          new Form<>(
              "mesh.bytes",
              byte[].class,
              Base64.getEncoder()::encodeToString,
              Base64.getDecoder()::decode),
          new Form<>("mesh.long", Long.class, Object::toString, Long::valueOf),
          new Form<>("mesh.float", Float.class, Object::toString, Float::valueOf),
          new Form<>("mesh.uuid", UUID.class, Object::toString, UUID::fromString),
          new Form<>("mesh.instant", Instant.class, Object::toString, Instant::parse),
          new Form<>("mesh.search", SearchBehavior.class, Enum::name, SearchBehavior::valueOf),
          new Form<>(
              "mesh.image",
              Image.class,
              it -> ChatMessageSerializer.messageToJson(UserMessage.from(ImageContent.from(it))),
              it -> ((ImageContent) contentOf(it)).image()),
          new Form<>(
              "mesh.audio",
              Audio.class,
              it -> ChatMessageSerializer.messageToJson(UserMessage.from(AudioContent.from(it))),
              it -> ((AudioContent) contentOf(it)).audio()));

  private Attributes() {}

  static <K> Map<K, Object> pack(Map<K, ?> values) {
    return convert(values, Attributes::packValue);
  }

  static <K> Map<K, Object> unpack(Map<K, ?> values) {
    return convert(values, Attributes::unpackValue);
  }

  private static Object packValue(Object value) {
    for (Form<?> form : FORMS) {
      if (form.type().isInstance(value)) {
        return form.pack(value);
      }
    }
    return convertParts(value, Attributes::packValue);
  }

  private static Object unpackValue(Object value) {
    for (Form<?> form : FORMS) {
      if (value instanceof Map<?, ?> map
          && map.size() == 1
          && map.get(form.key()) instanceof String text) {
        return form.reader().apply(text);
      }
    }
    return convertParts(value, Attributes::unpackValue);
  }

  private static Object convertParts(Object value, UnaryOperator<Object> change) {
    if (value instanceof List<?> list) {
      return list.stream().map(change).toList();
    }
    return value instanceof Map<?, ?> map ? convert(map, change) : value;
  }

  private static <K> Map<K, Object> convert(Map<K, ?> values, UnaryOperator<Object> change) {
    Map<K, Object> changed = new LinkedHashMap<>();
    values.forEach((key, value) -> changed.put(key, change.apply(value)));
    return changed;
  }

  private static Object contentOf(String json) {
    return Forms.message(json, UserMessage.class).contents().get(0);
  }
}
