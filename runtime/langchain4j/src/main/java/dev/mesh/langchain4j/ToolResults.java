package dev.mesh.langchain4j;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.langchain4j.data.message.ChatMessageSerializer;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.service.tool.ToolExecutionResult;
import dev.mesh.task.steps.WrongVersion;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The stored form of a tool's result. That is its text, which an undo can read and an operator can
 * supply. A result with more than a text is a mark and the JSON of its message.
 */
final class ToolResults {
  private static final String MARK = "mesh.message:";

  /** Reads an object from the text that LangChain4j has made of its fields. */
  private static final ObjectMapper OBJECTS =
      new ObjectMapper()
          .registerModule(new JavaTimeModule())
          .setVisibility(PropertyAccessor.FIELD, JsonAutoDetect.Visibility.ANY)
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  private ToolResults() {}

  static String write(ToolExecutionRequest request, ToolExecutionResult result) {
    ToolExecutionResultMessage message =
        ToolExecutionResultMessage.builder()
            .id(request.id())
            .toolName(request.name())
            .contents(result.resultContents())
            .isError(result.isError())
            .attributes(Attributes.pack(result.attributes()))
            .build();
    boolean isText = message.hasSingleText() && !result.isError() && result.attributes().isEmpty();
    return isText && !message.text().startsWith(MARK)
        ? message.text()
        : MARK + ChatMessageSerializer.messageToJson(message);
  }

  /**
   * Reads a result, and makes its object if the tool is a method.
   *
   * @param isImmediate whether the service may return that object to its caller
   */
  static ToolExecutionResult read(String stored, Optional<Method> method, boolean isImmediate) {
    ToolExecutionResultMessage message =
        stored != null && stored.startsWith(MARK)
            ? Forms.message(stored.substring(MARK.length()), ToolExecutionResultMessage.class)
            : ToolExecutionResultMessage.from(null, null, String.valueOf(stored));
    boolean isError = Boolean.TRUE.equals(message.isError());
    Optional<Object> object =
        method
            .filter(it -> !isError && message.hasSingleText())
            .flatMap(it -> objectOf(message.text(), it, isImmediate));
    return ToolExecutionResult.builder()
        .resultContents(message.contents())
        .result(object.orElse(null))
        .isError(isError)
        .attributes(Attributes.unpack(message.attributes()))
        .build();
  }

  private static Optional<Object> objectOf(String text, Method method, boolean isImmediate) {
    JavaType declared = OBJECTS.constructType(method.getGenericReturnType());
    JavaType type =
        declared.isTypeOrSubTypeOf(CompletionStage.class)
            ? declared.containedTypeOrUnknown(0)
            : declared;
    if (type.hasRawClass(void.class) || type.hasRawClass(Void.class)) {
      return Optional.empty();
    }
    try {
      return Optional.ofNullable(
          type.hasRawClass(String.class) ? text : OBJECTS.<Object>readValue(text, type));
    } catch (IOException | RuntimeException e) {
      if (isImmediate) {
        throw new WrongVersion(
            "the result of the tool '%s' cannot be read as %s: %s; declare a return type that JSON can make, such as a record"
                .formatted(method.getName(), type.toCanonical(), e.getMessage()));
      }
      return Optional.empty();
    }
  }
}
