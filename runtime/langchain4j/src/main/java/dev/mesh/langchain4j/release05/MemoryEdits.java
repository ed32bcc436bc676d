package dev.mesh.langchain4j.release05;

import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.ChatMessageDeserializer;
import dev.langchain4j.data.message.ChatMessageSerializer;
import dev.langchain4j.data.message.SystemMessage;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.memory.ChatMemory;
import dev.mesh.langchain4j.release05.calls.Changes.Edit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;

/** Finds the changes of steps in chat memories, and repeats them in a replay. */
final class MemoryEdits {
  private static final Set<ChatMemory> WATCHED =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private MemoryEdits() {}

  static void watch(ChatMemory memory) {
    WATCHED.add(memory);
  }

  static boolean isWatched(Object value) {
    return value instanceof ChatMemory memory && WATCHED.contains(memory);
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
        new Edit(clears, ChatMessageSerializer.messagesToJson(added), sizeOf(after)));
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
    return isParallel || sizeOf(memory.messages()) == edit.size();
  }

  private static int sizeOf(List<ChatMessage> messages) {
    return (int) messages.stream().filter(it -> !(it instanceof SystemMessage)).count();
  }
}
