package dev.mesh.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.memory.service.MemorySettings;
import dev.mesh.task.schedule.Schedules;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The numbers of things that a migration has carried over, and the notes for the operator. */
final class Summary {
  private static final int MAX_NAMES = 20;
  private static final int BRIEF_KEY = 40;

  /** A number in the output, with its label and its JSON field. */
  enum Count {
    VALUES("values", "values"),
    OPEN_TASKS("open tasks", "openTasks"),
    ENDED_TASKS("ended tasks", "endedTasks"),
    ACTORS("persistent actors", "persistentActors"),
    EVENTS("journal events", "events"),
    SNAPSHOTS("journal snapshots", "snapshots"),
    MACHINES("state machines", "stateMachines"),
    UNAPPLIED("unapplied log entries", "unappliedEntries");

    final String label;
    final String field;

    Count(String label, String field) {
      this.label = label;
      this.field = field;
    }
  }

  /** A note that concerns several things. Their names follow the text. */
  enum Note {
    NO_PAYLOAD(
        "the old mesh had dropped the payloads of these failed tasks, so 'mesh retry' refuses them"),
    LEDGER_ELSEWHERE(
        "if mesh.tasks.journal or mesh.tasks.snapshot-store named a plugin outside these folders, the backup lacks tasks of these ledgers"),
    LEDGER_SPLIT(
        "these task ledgers have events in several journals, and the backup has the tasks of the longest journal only"),
    LONG_KEY(
        "these values are in the backup, but a namespace or key of more than 1024 bytes can no longer be read by name"),
    OWN_NAMESPACE(
        "the mesh now uses these namespaces itself, so move your values out of them after the restore"),
    RENAMED_MACHINE(
        "the mesh now uses the names of some state machines itself, so your application must use these new names"),
    OTHER_FILE("the mesh did not write these files, and the backup does not have them");

    private final String text;

    Note(String text) {
      this.text = text;
    }
  }

  private final Map<Count, Long> counts = new EnumMap<>(Count.class);
  private final Map<Note, Set<String>> names = new EnumMap<>(Note.class);
  private final List<String> texts = new ArrayList<>();

  void add(Count count, long amount) {
    counts.merge(count, amount, Long::sum);
  }

  long get(Count count) {
    return counts.getOrDefault(count, 0L);
  }

  /** Counts a value, and notes if today's mesh treats its name differently. */
  void addValue(String namespace, String key) {
    add(Count.VALUES, 1);
    if (isTooLong(namespace) || isTooLong(key)) {
      note(Note.LONG_KEY, brief(namespace) + "/" + brief(key));
    }
    if (namespace.equals("mesh")
        || namespace.startsWith("mesh.")
        || namespace.equals(Schedules.NAMESPACE)) {
      note(Note.OWN_NAMESPACE, namespace);
    }
  }

  private static boolean isTooLong(String name) {
    return name.getBytes(UTF_8).length > MemorySettings.MAX_KEY_BYTES;
  }

  private static String brief(String name) {
    return name.length() <= BRIEF_KEY ? name : name.substring(0, BRIEF_KEY) + "...";
  }

  void note(Note note, String name) {
    names.computeIfAbsent(note, any -> new LinkedHashSet<>()).add(name);
  }

  void note(String text) {
    texts.add(text);
  }

  /** Returns the notes. Unless {@code withAllNames} is true, long lists of names are shortened. */
  List<String> notes(boolean withAllNames) {
    List<String> notes = new ArrayList<>(texts);
    names.forEach((note, all) -> {
      int shown = withAllNames ? all.size() : Math.min(all.size(), MAX_NAMES);
      String rest = " and %d more (--json lists all)".formatted(all.size() - shown);
      String list = String.join(", ", all.stream().limit(shown).toList());
      notes.add(note.text + ": " + list + (shown < all.size() ? rest : ""));
    });
    return notes;
  }
}
