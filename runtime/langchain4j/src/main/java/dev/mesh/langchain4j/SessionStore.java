package dev.mesh.langchain4j;

import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.store.memory.chat.ChatMemoryStore;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Steps;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A store of chat memories that is read and written in steps. A call of a service loads a session
 * once, and saves it at its end, so the number of steps does not depend on the prompts.
 */
final class SessionStore implements ChatMemoryStore {
  private static final byte[] UNCHANGED = new byte[0];

  private final ChatMemoryStore store;
  private final Steps steps;
  private final Map<Object, Session> sessions = new ConcurrentHashMap<>();

  SessionStore(ChatMemoryStore store, Steps steps) {
    this.store = store;
    this.steps = steps;
  }

  @Override
  public List<ChatMessage> getMessages(Object id) {
    return sessions.computeIfAbsent(id, Session::new).read();
  }

  @Override
  public void updateMessages(Object id, List<ChatMessage> messages) {
    List<ChatMessage> copy = List.copyOf(messages);
    sessions
        .computeIfAbsent(id, Session::new)
        .write(copy, () -> store.updateMessages(id, new ArrayList<>(copy)));
  }

  @Override
  public void deleteMessages(Object id) {
    sessions.computeIfAbsent(id, Session::new).write(List.of(), () -> store.deleteMessages(id));
  }

  private final class Session {
    private final Object id;
    private List<ChatMessage> messages = List.of();
    private Optional<Runnable> unsaved = Optional.empty();
    private boolean isInCall;

    Session(Object id) {
      this.id = id;
    }

    List<ChatMessage> read() {
      if (!isInCall && unsaved.isEmpty()) {
        byte[] stored =
            step(
                "memory.load",
                () -> {
                  List<ChatMessage> found = store.getMessages(id);
                  return found.equals(messages) ? UNCHANGED : Forms.writeMessages(found);
                });
        messages = stored.length == 0 ? messages : Forms.readMessages(stored);
      }
      joinCall();
      return new ArrayList<>(messages);
    }

    void write(List<ChatMessage> next, Runnable change) {
      messages = next;
      unsaved = Optional.of(change);
      joinCall();
      if (!isInCall) {
        save();
      }
    }

    private void joinCall() {
      Optional<AgentCall> call = isInCall ? Optional.empty() : AgentRun.of(steps).callAround(steps);
      if (call.isPresent()) {
        isInCall = true;
        call.get().atEnd.add(this::leaveCall);
      }
    }

    private void leaveCall(boolean hasSucceeded) {
      isInCall = false;
      if (hasSucceeded && unsaved.isPresent()) {
        save();
      }
    }

    private void save() {
      Runnable change = unsaved.orElseThrow();
      step(
          "memory.save",
          () -> {
            change.run();
            return UNCHANGED;
          });
      unsaved = Optional.empty();
    }

    private byte[] step(String name, Callable<byte[]> work) {
      String place = AgentRun.of(steps).nextId(name, id + "-");
      return Escapes.await(steps.withId(place).start(Step.of(name, byte[].class, work)));
    }
  }
}
