package dev.mesh.langchain4j;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.ChatMessageDeserializer;
import dev.langchain4j.data.message.ChatMessageSerializer;
import dev.langchain4j.data.message.SystemMessage;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.memory.ChatMemory;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.Pending;
import dev.mesh.workflow.Steps;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;

/** The chat memories that each replay fills again, also with the messages of tools. */
final class Memories {
  private static final Set<ChatMemory> CHECKED =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  /**
   * The change of a memory by a step.
   *
   * @param added the new messages as JSON
   * @param size the number of messages afterwards, without the system message
   */
  record Edit(boolean clears, String added, int size) {}

  private Memories() {}

  /** Refuses a memory that outlives the run, because each replay would add its messages again. */
  static ChatMemory checked(ChatMemory given, Steps steps) {
    List<ChatMessage> messages = conversationOf(given.messages());
    String print = "\"%d messages, %08x\"".formatted(messages.size(), hashOf(messages));
    Pending<byte[]> first = steps.start(StepWork.step("memory", () -> print.getBytes(UTF_8)));
    if (!new String(StepWork.await(first), UTF_8).equals(print)) {
      throw new PermanentFailure(
          "the chat memory '%s' begins with other messages than in the first run; create it inside the handler, without a shared store, load earlier messages in a step, and build services in a fixed order"
              .formatted(given.id()));
    }
    CHECKED.add(given);
    return given;
  }

  static boolean isChecked(Object value) {
    return value instanceof ChatMemory memory && CHECKED.contains(memory);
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

  /** Compares two states. The framework may add results while a parallel step runs. */
  static Optional<Edit> editOf(List<ChatMessage> before, List<ChatMessage> after) {
    if (before.equals(after)) {
      return Optional.empty();
    }
    List<ChatMessage> added = new ArrayList<>(after);
    before.forEach(added::remove);
    boolean clears = added.size() == after.size();
    added.removeIf(ToolExecutionResultMessage.class::isInstance);
    return Optional.of(
        new Edit(
            clears, ChatMessageSerializer.messagesToJson(added), conversationOf(after).size()));
  }

  /** Makes a change again, and returns false if the memory then still differs. */
  static boolean repeat(Edit edit, ChatMemory memory, boolean isParallel) {
    if (edit.clears()) {
      memory.clear();
    }
    for (ChatMessage message : ChatMessageDeserializer.messagesFromJson(edit.added())) {
      // Each parallel step has also seen the messages of the others.
      if (!isParallel || !memory.messages().contains(message)) {
        memory.add(message);
      }
    }
    return isParallel || conversationOf(memory.messages()).size() == edit.size();
  }
}
