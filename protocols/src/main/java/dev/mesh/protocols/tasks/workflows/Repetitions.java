package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.tasks.history.Cut;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import java.util.Comparator;
import java.util.List;
import java.util.StringJoiner;

/** Says what a new child repeats of the failed exact child with a key that it replaces. */
final class Repetitions {
  /** The most characters of the names in a warning, which a letter must hold. */
  private static final int MAX_NAMES = 300;

  private Repetitions() {}

  /** Returns the calls and the state of a failed child, as the object of "repeats". */
  static String of(History child) {
    List<String> calls =
        Cut.begunCalls(child)
            .filter(it -> Cut.isWork(it) && !child.has(EntryKind.UNDONE.entry(it)))
            .distinct()
            .sorted(Comparator.comparing(it -> !child.has(it)))
            .toList();
    StringJoiner names = new StringJoiner("', '", " ('", "')").setEmptyValue("");
    for (String call : calls) {
      if (names.length() + call.length() > MAX_NAMES) {
        names.add("...");
        break;
      }
      names.add(call);
    }
    boolean hasChangedState =
        child
            .find(EntryKind.NEXT_KEY_STATE)
            .filter(it -> !it.result().equals(child.find(EntryKind.KEY).orElseThrow().result()))
            .isPresent();
    return "all its steps%s under new idempotency keys%s"
        .formatted(
            names, hasChangedState ? ", and its change of the key's state, which is stored" : "");
  }
}
