package dev.mesh.protocols.swarm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MailboxTest {
  private static Mailbox.Message message(String id, String text) {
    return new Mailbox.Message(id, "a", 0, text);
  }

  @Test
  void takesARepeatedMessageOnce() {
    Mailbox mailbox = Mailbox.EMPTY.deliver(message("1", "hello"));

    assertEquals(mailbox, mailbox.deliver(message("1", "hello")));
    assertThrows(SwarmException.class, () -> mailbox.deliver(message("1", "another text")));
  }

  @Test
  void refusesMessagesWhileItIsFull() {
    Mailbox large = Mailbox.EMPTY.deliver(message("0", "x".repeat(Mailbox.MAX_BYTES)));
    Mailbox many =
        new Mailbox(
            IntStream.range(0, Mailbox.MAX_MESSAGES).mapToObj(i -> message("" + i, "x")).toList());

    for (Mailbox full : List.of(large, many)) {
      assertThrows(SwarmException.class, () -> full.deliver(message("new", "x")));
      assertTrue(
          full.acknowledge(Set.of("0"))
              .deliver(message("new", "x"))
              .messages()
              .contains(message("new", "x")));
    }
  }
}
