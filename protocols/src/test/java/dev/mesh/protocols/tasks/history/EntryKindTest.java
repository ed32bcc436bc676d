package dev.mesh.protocols.tasks.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.history.EntryKind.Author;
import dev.mesh.protocols.tasks.history.EntryKind.Trait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class EntryKindTest {
  private static final Pattern NAME = Pattern.compile("`([^`]+)`");

  private static final Map<String, Set<Author>> AUTHORS =
      Map.of(
          "worker", Set.of(Author.HANDLER, Author.NOTE),
          "both", Set.of(Author.NOTE),
          "mesh", Set.of(Author.LEDGER),
          "sender", Set.of(Author.SENDER));

  /** The specification tells libraries to ignore the kinds that its table lacks. */
  private static final Set<EntryKind> IGNORED_BY_LIBRARIES =
      EnumSet.of(
          EntryKind.LIKE_STATE,
          EntryKind.LIKE_BEGUN,
          EntryKind.UNKNOWN_NOTE,
          EntryKind.ERROR,
          EntryKind.SHARED,
          EntryKind.REPLACES,
          EntryKind.SUPERSEDED,
          EntryKind.PROXY_OF,
          EntryKind.RETURNED,
          EntryKind.ONCE,
          EntryKind.DEADLOCK,
          EntryKind.OUTRAN,
          EntryKind.HANDLED,
          EntryKind.SUCCESSORS,
          EntryKind.NOTIFICATION,
          EntryKind.COPY_OF,
          EntryKind.COPIED_TO,
          EntryKind.SIBLING,
          EntryKind.UNTAKEN,
          EntryKind.UNREAD,
          EntryKind.PARKED,
          EntryKind.LABEL,
          EntryKind.DROPPED,
          EntryKind.CLEARED,
          EntryKind.ARRIVAL,
          EntryKind.EARLY,
          EntryKind.REPEATS,
          EntryKind.WHOLE_QUEUE,
          EntryKind.CLEANUP,
          EntryKind.AWAITED,
          EntryKind.RETRY_REFUSAL,
          EntryKind.TERMINATED,
          EntryKind.KEPT_FROM,
          EntryKind.NEXT_TASK,
          EntryKind.NEXT_PAYLOAD,
          EntryKind.OMITTED,
          EntryKind.EARLIER,
          EntryKind.UNKNOWN);

  @Test
  void theSpecificationHasEachKindWithItsAuthor() throws IOException {
    List<String[]> rows =
        Files.readAllLines(Path.of("../runtime/docs/internals/histories.md")).stream()
            .dropWhile(it -> !it.startsWith("| Entry | Written by |"))
            .skip(2)
            .takeWhile(it -> it.startsWith("|"))
            .map(it -> it.split(" \\| ", 3))
            .toList();
    Set<EntryKind> specified = EnumSet.noneOf(EntryKind.class);
    for (String[] row : rows) {
      for (String name : NAME.matcher(row[0]).results().map(it -> it.group(1)).toList()) {
        EntryKind kind = EntryKind.of(name);
        specified.add(kind);
        // The mesh writes a start for the handler, in whose room it counts.
        assertTrue(kind == EntryKind.START || AUTHORS.get(row[1]).contains(kind.author()), name);
      }
    }

    assertEquals(EnumSet.complementOf(EnumSet.copyOf(IGNORED_BY_LIBRARIES)), specified);
  }

  @Test
  void aKindRecognizesItsOwnNames() {
    for (EntryKind kind : EnumSet.complementOf(EnumSet.of(EntryKind.UNKNOWN))) {
      String subject = kind.has(Trait.EXACT) ? "" : "x";

      assertEquals(kind, EntryKind.of(kind.entry(subject)));
      assertEquals(subject, kind.subjectOf(kind.entry(subject)));
    }
  }

  @Test
  void oddNamesKeepTheRulesOfAllReleases() {
    for (String name : List.of("state:x", "begun:x")) {
      EntryKind kind = EntryKind.of(name);
      assertTrue(
          kind.isStoredByHandler() && kind.has(Trait.REPLAYED) && !kind.has(Trait.REPLACING));
    }
    for (String name : List.of(":", "Failed:x", "é:x", "other:x")) {
      assertEquals(EntryKind.UNKNOWN, EntryKind.of(name));
    }
    assertEquals(EntryKind.UNKNOWN_NOTE, EntryKind.of("note:keys"));
  }
}
