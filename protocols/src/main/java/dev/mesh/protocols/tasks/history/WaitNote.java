package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Where a handler stands: the calls that have no outcome yet, and so no other entry. It is the
 * value of the entry {@link EntryKind#NOTE}, as words that are separated by spaces.
 *
 * @param working the steps that may have begun, each written as {@code start:NAME}
 * @param awaited the entries that the handler's latest wait was for
 * @param lapsed the entry {@code first:NAME} of that wait, if it has timed out and the run has
 *     ended right after it. The timer is then the first of {@code awaited}, and signals follow
 */
public record WaitNote(List<String> working, List<String> awaited, Optional<String> lapsed) {

  public static WaitNote of(List<String> working, List<String> awaited) {
    return new WaitNote(working, awaited, Optional.empty());
  }

  /** Reads a note. Never fails, because any worker may have written it. */
  public static WaitNote fromBytes(Bytes value) {
    List<String> working = new ArrayList<>();
    List<String> awaited = new ArrayList<>();
    Optional<String> lapsed = Optional.empty();
    for (String word : value.asUtf8().split(" ", -1)) {
      if (EntryKind.START.matches(word)) {
        working.add(EntryKind.START.subjectOf(word));
      } else if (EntryKind.FIRST.matches(word)) {
        lapsed = Optional.of(word);
      } else if (!word.isEmpty()) {
        awaited.add(word);
      }
    }
    return new WaitNote(working, awaited, lapsed);
  }

  public Bytes toBytes() {
    List<String> words = new ArrayList<>();
    working.forEach(it -> words.add(EntryKind.START.entry(it)));
    lapsed.ifPresent(words::add);
    words.addAll(awaited);
    return Bytes.utf8(String.join(" ", words));
  }
}
