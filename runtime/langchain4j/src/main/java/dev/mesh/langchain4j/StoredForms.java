package dev.mesh.langchain4j;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.langchain4j.data.audio.Audio;
import dev.langchain4j.data.image.Image;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessageDeserializer;
import dev.langchain4j.data.message.ChatMessageSerializer;
import dev.langchain4j.data.message.JacksonChatMessageJsonCodec;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.internal.Json;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.output.FinishReason;
import dev.langchain4j.model.output.TokenUsage;
import dev.langchain4j.service.tool.ToolExecutionResult;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.WrongVersion;
import java.io.IOException;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The JSON of responses and tool results in a history. Messages have the form that LangChain4j
 * gives them in a chat memory. The first run also goes on with the stored form, so that no replay
 * can differ from that run.
 */
final class StoredForms {
  private static final System.Logger LOG = System.getLogger(StoredForms.class.getName());
  private static final String ORIGIN = "mesh.origin";
  private static final ObjectMapper JSON =
      JacksonChatMessageJsonCodec.chatMessageJsonMapperBuilder()
          .addModule(new JavaTimeModule())
          .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .build();

  /** The classes of a response's attributes that JSON alone would lose. */
  private enum Form {
    BYTES(byte[].class),
    LONG(Long.class),
    INSTANT(Instant.class),
    IMAGES(Image.class),
    AUDIOS(Audio.class);

    private final Class<?> type;

    Form(Class<?> type) {
      this.type = type;
    }

    boolean isList() {
      return this == IMAGES || this == AUDIOS;
    }

    boolean fits(Object value) {
      return isList()
          ? value instanceof List<?> list
              && !list.isEmpty()
              && list.stream().allMatch(type::isInstance)
          : type.isInstance(value);
    }

    Object restore(Object plain) {
      return isList()
          ? JSON.convertValue(
              plain, JSON.getTypeFactory().constructCollectionType(List.class, type))
          : JSON.convertValue(plain, type);
    }
  }

  private record Usage(Integer input, Integer output, Integer total) {}

  private record Response(
      AiMessage message,
      Map<String, Form> forms,
      String id,
      String model,
      FinishReason finish,
      Usage usage) {}

  /**
   * The adapter's part of a tool's result.
   *
   * @param call identifies the call within its service
   * @param changes null if the step has changed no state in memory
   */
  record Origin(String call, ToolState.Changes changes) {}

  record Result(ToolExecutionResult result, Origin origin) {}

  private StoredForms() {}

  static byte[] writeResponse(ChatResponse response) {
    TokenUsage used = response.tokenUsage();
    Usage usage =
        used == null
            ? null
            : new Usage(used.inputTokenCount(), used.outputTokenCount(), used.totalTokenCount());
    AiMessage message = response.aiMessage();
    Map<String, Form> forms = new TreeMap<>();
    message
        .attributes()
        .forEach(
            (name, value) ->
                Stream.of(Form.values())
                    .filter(it -> it.fits(value))
                    .forEach(it -> forms.put(name, it)));
    try {
      byte[] stored =
          JSON.writeValueAsBytes(
              new Response(
                  message,
                  forms,
                  response.id(),
                  response.modelName(),
                  response.finishReason(),
                  usage));
      if (!message.attributes().isEmpty()) {
        warnOfChanges(message.attributes(), readResponse(stored).aiMessage().attributes());
      }
      return stored;
    } catch (IOException e) {
      throw new PermanentFailure("the response of the model cannot be stored as JSON: " + e);
    }
  }

  private static void warnOfChanges(Map<String, Object> given, Map<String, Object> read) {
    for (Map.Entry<String, Object> attribute : given.entrySet()) {
      if (!Objects.deepEquals(attribute.getValue(), read.get(attribute.getKey()))) {
        LOG.log(
            System.Logger.Level.WARNING,
            "the attribute '%s' of a response loses its class in the history; read it as plain JSON values"
                .formatted(attribute.getKey()));
      }
    }
  }

  static ChatResponse readResponse(byte[] stored) {
    try {
      Response it = JSON.readValue(stored, Response.class);
      Usage usage = it.usage();
      Map<String, Object> attributes = new LinkedHashMap<>(it.message().attributes());
      it.forms().forEach((name, form) -> attributes.put(name, form.restore(attributes.get(name))));
      return ChatResponse.builder()
          .aiMessage(it.message().toBuilder().attributes(attributes).build())
          .id(it.id())
          .modelName(it.model())
          .finishReason(it.finish())
          .tokenUsage(
              usage == null ? null : new TokenUsage(usage.input(), usage.output(), usage.total()))
          .build();
    } catch (IOException | RuntimeException e) {
      throw unreadable("response of the model", e);
    }
  }

  static byte[] writeResult(
      ToolExecutionRequest request, ToolExecutionResult result, Origin origin) {
    Map<String, Object> attributes = new HashMap<>(result.attributes());
    attributes.put(ORIGIN, JSON.convertValue(origin, Map.class));
    ToolExecutionResultMessage message =
        ToolExecutionResultMessage.builder()
            .id(request.id())
            .toolName(request.name())
            .contents(result.resultContents())
            .isError(result.isError())
            .attributes(attributes)
            .build();
    return ChatMessageSerializer.messageToJson(message).getBytes(UTF_8);
  }

  /** Reads a result, and makes its object from its text if a type is given. */
  static Result readResult(byte[] stored, Optional<Type> type) {
    try {
      ToolExecutionResultMessage message =
          (ToolExecutionResultMessage)
              ChatMessageDeserializer.messageFromJson(new String(stored, UTF_8));
      boolean isError = Boolean.TRUE.equals(message.isError());
      Optional<Object> object =
          type.filter(it -> !isError && message.hasSingleText())
              .map(it -> it == String.class ? message.text() : Json.fromJson(message.text(), it));
      Map<String, Object> attributes = new LinkedHashMap<>(message.attributes());
      Origin origin =
          JSON.convertValue(
              Objects.requireNonNull(attributes.remove(ORIGIN), ORIGIN), Origin.class);
      ToolExecutionResult result =
          ToolExecutionResult.builder()
              .resultContents(message.contents())
              .result(object.orElse(null))
              .isError(isError)
              .attributes(attributes)
              .build();
      return new Result(result, origin);
    } catch (RuntimeException e) {
      throw unreadable("result of a tool", e);
    }
  }

  private static WrongVersion unreadable(String what, Exception why) {
    return new WrongVersion("this code cannot read the stored %s: %s".formatted(what, why));
  }
}
