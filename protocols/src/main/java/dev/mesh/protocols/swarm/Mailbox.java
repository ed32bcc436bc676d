package dev.mesh.protocols.swarm;

import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The messages for one agent, oldest first. Reading removes nothing: a message stays until the
 * agent acknowledges it, so no message is lost if the response to a read is lost.
 */
public record Mailbox(List<Message> messages) {
  public static final Mailbox EMPTY = new Mailbox(List.of());

  static final int MAX_MESSAGES = 200;
  static final int MAX_BYTES = 128 * 1024;

  /** A message. Its id is unique among the messages of all senders. */
  public record Message(String id, String from, long sentAtMillis, String text) {}

  public Mailbox {
    messages = List.copyOf(messages);
  }

  /** Adds a message, unless the mailbox has it already. */
  public Mailbox deliver(Message message) {
    Optional<Message> earlier =
        messages.stream().filter(it -> it.id().equals(message.id())).findAny();
    if (earlier.isPresent()) {
      if (!earlier.get().text().equals(message.text())) {
        throw new SwarmException(
            "another message has the id '%s'; choose a new id".formatted(message.id()));
      }
      return this;
    }
    List<Message> more = new ArrayList<>(messages);
    more.add(message);
    if (more.size() > MAX_MESSAGES
        || more.stream().mapToInt(it -> Bytes.utf8(it.text()).length()).sum() > MAX_BYTES) {
      throw new SwarmException(
          "the mailbox has room for %s messages with %s bytes in all; send less, or wait until its agent has acknowledged some"
              .formatted(MAX_MESSAGES, MAX_BYTES));
    }
    return new Mailbox(more);
  }

  public Mailbox acknowledge(Set<String> ids) {
    return new Mailbox(messages.stream().filter(it -> !ids.contains(it.id())).toList());
  }
}
