package dev.mesh.langchain4j.release05;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.SystemMessage;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.memory.ChatMemory;
import dev.mesh.langchain4j.release05.calls.CallObserver;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.Pending;
import dev.mesh.workflow.Steps;
import java.util.List;

/** The chat memories that each replay fills again. */
final class Memories {
  private Memories() {}

  /** Refuses a memory that outlives the run, because each replay would add its messages again. */
  static ChatMemory checked(ChatMemory given, Steps steps, CallObserver observer) {
    List<ChatMessage> messages = conversationOf(given.messages());
    String print = "\"%d messages, %08x\"".formatted(messages.size(), hashOf(messages));
    Pending<byte[]> first = steps.start(StepWork.step("memory", () -> print.getBytes(UTF_8)));
    if (!new String(StepWork.await(first), UTF_8).equals(print)) {
      throw new PermanentFailure(
          "the chat memory '%s' begins with other messages than in the first run; create it inside the handler, without a shared store, load earlier messages in a step, and build services in a fixed order; or make the kind exact, and use DurableAgents.memoryStore"
              .formatted(given.id()));
    }
    observer.onMemory(given);
    return given;
  }

  private static List<ChatMessage> conversationOf(List<ChatMessage> messages) {
    return messages.stream().filter(it -> !(it instanceof SystemMessage)).toList();
  }

  /** Hashes the texts of users, which no other release of LangChain4j writes differently. */
  private static int hashOf(List<ChatMessage> messages) {
    return messages.stream()
        .map(it -> it instanceof UserMessage user && user.hasSingleText() ? user.singleText() : "")
        .toList()
        .hashCode();
  }
}
