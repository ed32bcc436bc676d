package dev.mesh.langchain4j;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.langchain4j.data.document.Metadata;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.ChatMessageDeserializer;
import dev.langchain4j.data.message.ChatMessageSerializer;
import dev.langchain4j.data.segment.TextSegment;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.moderation.Moderation;
import dev.langchain4j.model.output.FinishReason;
import dev.langchain4j.model.output.TokenUsage;
import dev.langchain4j.rag.AugmentationResult;
import dev.langchain4j.rag.content.Content;
import dev.langchain4j.rag.content.ContentMetadata;
import dev.mesh.task.failure.Refusals;
import dev.mesh.task.steps.WrongVersion;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The JSON of the framework's values in a history. Messages have the form of a chat memory. The
 * first run also goes on with the stored form, so no replay can differ from it.
 */
final class Forms {
  private static final ObjectMapper JSON =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  private record Usage(Integer input, Integer output, Integer total) {}

  private record Answer(
      JsonNode message, String id, String model, FinishReason finish, Usage usage) {}

  private record Source(
      String text, Map<String, Object> ofSegment, Map<ContentMetadata, Object> ofContent) {
    static Source of(Content it) {
      return new Source(
          it.textSegment().text(),
          Attributes.pack(it.textSegment().metadata().toMap()),
          Attributes.pack(it.metadata()));
    }

    Content toContent() {
      return Content.from(
          TextSegment.from(text, Metadata.from(Attributes.unpack(ofSegment))),
          Attributes.unpack(ofContent));
    }
  }

  private record Retrieval(JsonNode message, List<Source> sources) {}

  private record Verdict(boolean flagged, String text) {}

  private Forms() {}

  static byte[] writeResponse(ChatResponse it) {
    TokenUsage used = it.tokenUsage();
    Usage usage =
        used == null
            ? null
            : new Usage(used.inputTokenCount(), used.outputTokenCount(), used.totalTokenCount());
    return write(
        new Answer(treeOf(it.aiMessage()), it.id(), it.modelName(), it.finishReason(), usage));
  }

  static ChatResponse readResponse(byte[] stored) {
    Answer it = read(stored, Answer.class);
    Usage usage = it.usage();
    return ChatResponse.builder()
        .aiMessage(message(String.valueOf(it.message()), AiMessage.class))
        .id(it.id())
        .modelName(it.model())
        .finishReason(it.finish())
        .tokenUsage(
            usage == null ? null : new TokenUsage(usage.input(), usage.output(), usage.total()))
        .build();
  }

  static byte[] writeRetrieval(AugmentationResult it) {
    return write(
        new Retrieval(treeOf(it.chatMessage()), it.contents().stream().map(Source::of).toList()));
  }

  static AugmentationResult readRetrieval(byte[] stored) {
    Retrieval it = read(stored, Retrieval.class);
    return new AugmentationResult(
        message(String.valueOf(it.message()), ChatMessage.class),
        it.sources().stream().map(Source::toContent).toList());
  }

  static byte[] writeModeration(Moderation it) {
    return write(new Verdict(it.flagged(), it.flaggedText()));
  }

  static Moderation readModeration(byte[] stored) {
    Verdict it = read(stored, Verdict.class);
    return it.flagged() ? Moderation.flagged(it.text()) : Moderation.notFlagged();
  }

  static byte[] writeMessages(List<ChatMessage> messages) {
    return write(messages.stream().map(Forms::treeOf).toList());
  }

  static List<ChatMessage> readMessages(byte[] stored) {
    return Stream.of(read(stored, JsonNode[].class))
        .map(it -> message(it.toString(), ChatMessage.class))
        .toList();
  }

  private static JsonNode treeOf(ChatMessage message) {
    return tree(
        writing(() -> ChatMessageSerializer.messageToJson(convert(message, Attributes::pack))));
  }

  static <M extends ChatMessage> M message(String json, Class<M> type) {
    return reading(
        type,
        () ->
            type.cast(convert(ChatMessageDeserializer.messageFromJson(json), Attributes::unpack)));
  }

  private static ChatMessage convert(
      ChatMessage message, UnaryOperator<Map<String, Object>> change) {
    return message instanceof AiMessage it
        ? it.toBuilder().attributes(change.apply(it.attributes())).build()
        : message;
  }

  static JsonNode tree(String json) {
    return writing(() -> JSON.readTree(json));
  }

  static byte[] write(Object value) {
    return writing(() -> JSON.writeValueAsBytes(value));
  }

  static <T> T read(byte[] stored, Class<T> type) {
    return reading(type, () -> Objects.requireNonNull(JSON.readValue(stored, type)));
  }

  private static <T> T writing(Callable<T> writer) {
    try {
      return writer.call();
    } catch (Exception e) {
      throw Refusals.of(
          "a result cannot be stored as JSON: %s; keep only plain data in attributes and metadata"
              .formatted(e));
    }
  }

  private static <T> T reading(Class<T> type, Callable<T> reader) {
    try {
      return reader.call();
    } catch (Exception e) {
      throw new WrongVersion(
          "this code cannot read a stored %s: %s".formatted(type.getSimpleName(), e));
    }
  }
}
