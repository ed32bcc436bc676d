package dev.mesh.client;

import dev.mesh.wire.Refusal;
import java.util.Optional;

/** Finds the codes that peers of 0.2 and 0.3 do not send in the words of their errors. */
final class OldSentences {

  private OldSentences() {}

  /** Returns the {@link Refusal#subject} that a later peer would have sent. */
  static Optional<String> subjectOf(String message) {
    if (message.startsWith("there is no route ")) {
      return Optional.of(Refusal.ROUTE);
    }
    return Optional.of(Refusal.NAME).filter(any -> message.startsWith("your token has the name "));
  }
}
