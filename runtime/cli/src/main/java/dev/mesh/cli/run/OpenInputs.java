package dev.mesh.cli.run;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The inputs whose tasks are not reported yet, by task id. An id may repeat. Thread-safe. */
final class OpenInputs {
  /**
   * What the report needs of an input.
   *
   * @param command empty if there is no job log
   */
  record Entry(long number, String name, String command, Optional<String> group) {}

  private final Map<String, Deque<Entry>> entries = new HashMap<>();

  synchronized void add(String id, Entry entry) {
    entries.computeIfAbsent(id, any -> new ArrayDeque<>(1)).add(entry);
  }

  /** Notes that a task is in another group than the one that it was given. */
  synchronized void regroup(String id, Optional<String> group) {
    Deque<Entry> same = entries.get(id);
    for (int left = same.size(); left > 0; left--) {
      Entry entry = same.remove();
      same.add(new Entry(entry.number(), entry.name(), entry.command(), group));
    }
  }

  /** Removes the oldest input of a task. A retried task has none, and is named by its id. */
  synchronized Entry remove(String id) {
    Deque<Entry> same = entries.get(id);
    if (same == null) {
      return new Entry(0, id, "", Optional.empty());
    } else if (same.size() == 1) {
      entries.remove(id);
    }
    return same.remove();
  }

  synchronized List<String> ids() {
    return List.copyOf(entries.keySet());
  }
}
