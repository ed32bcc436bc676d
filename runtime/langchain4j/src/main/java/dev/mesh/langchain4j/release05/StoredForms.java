package dev.mesh.langchain4j.release05;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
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
import dev.mesh.langchain4j.release05.calls.CallObserver;
import dev.mesh.langchain4j.release05.calls.Changes;
import dev.mesh.langchain4j.release05.calls.SettingHashes;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.WrongVersion;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The JSON of responses and tool results in a history. Messages have the form that LangChain4j
 * gives them in a chat memory. The first run also goes on with the stored form, so that no replay
 * can differ from that run.
 */
final class StoredForms {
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
      Usage usage,
      @JsonInclude(JsonInclude.Include.NON_NULL) SettingHashes setting,
      @JsonInclude(JsonInclude.Include.NON_NULL) Changes changes) {}

  /**
   * A response with the adapter's notes.
   *
   * @param setting null in the later turns of a call
   * @param changes null if the model's listeners have changed no state in memory
   */
  record Answer(ChatResponse response, SettingHashes setting, Changes changes) {}

  /**
   * The adapter's part of a tool's result.
   *
   * @param call identifies the call within its service
   * @param changes null if the step has changed no state in memory
   * @param type the class of the result's object; null if the declared type says enough
   */
  record Origin(String call, Changes changes, String type) {}

  record Result(ToolExecutionResult result, Origin origin) {}

  private static final class ChangesOfStep extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ChangesOfStep(String json) {
      super(json, null, false, false);
    }
  }

  private StoredForms() {}

  static byte[] writeResponse(Answer answer, Consumer<String> warnings) {
    ChatResponse response = answer.response();
    TokenUsage used = response.tokenUsage();
    Usage usage =
        used == null
            ? null
            : new Usage(used.inputTokenCount(), used.outputTokenCount(), used.totalTokenCount());
    AiMessage message = response.aiMessage();
    Map<String, Form> forms = new TreeMap<>();
    message
        .attributes()
        .forEach((name, value) ->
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
                  usage,
                  answer.setting(),
                  answer.changes()));
      if (!message.attributes().isEmpty()) {
        warnOfChanges(
            message.attributes(),
            readResponse(stored).response().aiMessage().attributes(),
            warnings);
      }
      return stored;
    } catch (IOException e) {
      throw new PermanentFailure("the response of the model cannot be stored as JSON: " + e);
    }
  }

  private static void warnOfChanges(
      Map<String, Object> given, Map<String, Object> read, Consumer<String> warnings) {
    for (Map.Entry<String, Object> attribute : given.entrySet()) {
      if (!Objects.deepEquals(attribute.getValue(), read.get(attribute.getKey()))) {
        warnings.accept(
            "the attribute '%s' of a response loses its class in the history; read it as plain JSON values"
                .formatted(attribute.getKey()));
      }
    }
  }

  static Answer readResponse(byte[] stored) {
    try {
      Response it = JSON.readValue(stored, Response.class);
      Usage usage = it.usage();
      Map<String, Object> attributes = new LinkedHashMap<>(it.message().attributes());
      it.forms().forEach((name, form) -> attributes.put(name, form.restore(attributes.get(name))));
      ChatResponse response =
          ChatResponse.builder()
              .aiMessage(it.message().toBuilder().attributes(attributes).build())
              .id(it.id())
              .modelName(it.model())
              .finishReason(it.finish())
              .tokenUsage(
                  usage == null
                      ? null
                      : new TokenUsage(usage.input(), usage.output(), usage.total()))
              .build();
      return new Answer(response, it.setting(), it.changes());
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
      Map<String, Object> attributes = new LinkedHashMap<>(message.attributes());
      Origin origin =
          JSON.convertValue(
              Objects.requireNonNull(attributes.remove(ORIGIN), ORIGIN), Origin.class);
      Optional<Object> object =
          type.filter(it -> !isError && message.hasSingleText())
              .map(it -> objectOf(message.text(), it, origin.type()));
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

  /** Returns whether the object of a result differs from the one that its stored form gives. */
  static boolean changesObject(
      ToolExecutionResult result, byte[] stored, Type type, CallObserver observer) {
    try {
      return type != String.class
          && !observer.isSame(
              result.result(), readResult(stored, Optional.of(type)).result().result());
    } catch (WrongVersion unreadable) {
      return true;
    }
  }

  /** Returns the class to store with an object whose declared type is wider, or null. */
  static String classOf(Object result, Type declared) {
    return result == null
            || result instanceof Collection
            || result instanceof Map
            || !(declared instanceof Class<?> type)
            || Modifier.isFinal(type.getModifiers())
        ? null
        : result.getClass().getName();
  }

  private static Object objectOf(String text, Type declared, String stored) {
    try {
      if (declared == String.class) {
        return text;
      } else if (stored != null && declared instanceof Class<?> wide) {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        return Json.fromJson(text, Class.forName(stored, false, loader).asSubclass(wide));
      }
      // LangChain4j's mapper takes all modules on the class path, and Scala's makes its own maps.
      return declared.getTypeName().contains(Object.class.getName())
          ? JSON.readValue(text, JSON.constructType(declared))
          : Json.fromJson(text, declared);
    } catch (ClassNotFoundException | IOException e) {
      throw new IllegalArgumentException(e);
    }
  }

  /** Lets the failure of a step carry its changes, because the history keeps suppressed ones. */
  static void attach(Changes changes, RuntimeException failure) {
    failure.addSuppressed(new ChangesOfStep(JSON.valueToTree(changes).toString()));
  }

  static Optional<Changes> changesIn(RuntimeException failure) {
    try {
      for (Throwable it : failure.getSuppressed()) {
        if (it instanceof ChangesOfStep) {
          return Optional.of(JSON.readValue(it.getMessage(), Changes.class));
        }
      }
      return Optional.empty();
    } catch (IOException e) {
      throw unreadable("changes of a tool", e);
    }
  }

  private static WrongVersion unreadable(String what, Exception why) {
    return new WrongVersion("this code cannot read the stored %s: %s".formatted(what, why));
  }
}
