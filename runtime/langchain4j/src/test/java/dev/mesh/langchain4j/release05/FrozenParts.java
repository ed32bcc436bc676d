package dev.mesh.langchain4j.release05;

import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.service.AiServiceContext;
import dev.mesh.langchain4j.HandlerCode;
import dev.mesh.workflow.Steps;
import java.util.List;

/** Gives the tests of the package above two parts of the frozen adapter. */
public final class FrozenParts {
  private FrozenParts() {}

  public static void installTools(Steps steps, AiServiceContext context) {
    new ToolSteps(
            steps,
            new StateObserver(steps, ControlFlow::forHandler),
            context,
            false,
            HandlerCode.class)
        .install(List.of());
  }

  public static AiMessage stored(AiMessage message) {
    ChatResponse response = ChatResponse.builder().aiMessage(message).build();
    byte[] json = StoredForms.writeResponse(new StoredForms.Answer(response, null, null), it -> {});
    return StoredForms.readResponse(json).response().aiMessage();
  }
}
