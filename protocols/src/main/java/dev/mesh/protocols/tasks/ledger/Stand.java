package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Where a handler stands: the calls that have no outcome yet, and so no other entry. It is the
 * value of the entry {@link StepNames#NOTE}, as words that are separated by spaces.
 *
 * @param working the steps that may have begun, each written as {@code start:NAME}
 * @param awaited the entries that the handler's latest wait was for
 * @param lapsed the entry {@code first:NAME} of that wait, if it has timed out and the run has
 *     ended right after it. The timer is then the first of {@code awaited}, and signals follow
 */
public record Stand(List<String> working, List<String> awaited, Optional<String> lapsed) {
  /** The maximum size of a note, in bytes. */
  public static final int MAX_BYTES = 40 * 1024;

  public static Stand of(List<String> working, List<String> awaited) {
    return new Stand(working, awaited, Optional.empty());
  }

  /** Reads a note. Never fails, because any worker may have written it. */
  public static Stand fromBytes(Bytes value) {
    List<String> working = new ArrayList<>();
    List<String> awaited = new ArrayList<>();
    Optional<String> lapsed = Optional.empty();
    for (String word : value.asUtf8().split(" ", -1)) {
      if (word.startsWith(StepNames.START)) {
        working.add(word.substring(StepNames.START.length()));
      } else if (word.startsWith(StepNames.FIRST)) {
        lapsed = Optional.of(word);
      } else if (!word.isEmpty()) {
        awaited.add(word);
      }
    }
    return new Stand(working, awaited, lapsed);
  }

  public Bytes toBytes() {
    List<String> words = new ArrayList<>();
    working.forEach(it -> words.add(StepNames.START + it));
    lapsed.ifPresent(words::add);
    words.addAll(awaited);
    return Bytes.utf8(String.join(" ", words));
  }
}
