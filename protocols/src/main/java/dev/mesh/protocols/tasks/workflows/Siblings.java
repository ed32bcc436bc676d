package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Lets {@code PARENT:name} among the predecessors of a child mean the sibling that the parent's
 * history has under that name, whatever its id is. The child waits for the true id, and gets the
 * outcome under the id that it has asked for.
 */
final class Siblings {
  private Siblings() {}

  /** Returns the row of a new child, with the true ids of its siblings. */
  static TaskRow newChild(
      CurrentEntry entry,
      TaskStore tasks,
      String parent,
      History history,
      String id,
      TaskContent content) {
    if (!entry.has(Behaviour.TRUE_CHILD_IDS) || !content.hasPredecessors()) {
      return tasks.newTask(id, content);
    }
    TaskSpec spec = content.readSpec();
    Map<String, List<String>> asked = new LinkedHashMap<>();
    for (String other : spec.after().tasks().stream().distinct().toList()) {
      String found = find(parent, history, other).orElse(other);
      asked.computeIfAbsent(found, any -> new ArrayList<>()).add(other);
    }
    List<HistoryEntry> marks = new ArrayList<>();
    asked.forEach((found, ids) -> {
      if (!ids.equals(List.of(found))) {
        Bytes value = Bytes.utf8(String.join(" ", ids));
        marks.add(new HistoryEntry(EntryKind.SIBLING.entry(found), entry.wall(), value));
      }
    });
    if (marks.isEmpty()) {
      return tasks.newTask(id, content);
    }
    Predecessors after = new Predecessors(List.copyOf(asked.keySet()), spec.after().anyEnd());
    return tasks.newTask(id, content.with(spec.with(after))).with(History.of(marks));
  }

  /** A clean-up's handler knows itself by the id of the stopped task. */
  private static Optional<String> find(String parent, History history, String asked) {
    int colon = asked.lastIndexOf(':');
    String family = asked.substring(0, Math.max(0, colon));
    if (!family.equals(parent) && !family.equals(Workflows.handlerId(parent, history))) {
      return Optional.empty();
    }
    return Stream.of(EntryKind.CHILD, EntryKind.RUN)
        .flatMap(it ->
            history.find(EntryKind.START.entry(it.entry(asked.substring(colon + 1)))).stream())
        .map(it -> Started.Child.of(it).id())
        .findFirst();
  }

  /** Returns the ids under which a task has asked for one of its predecessors. */
  static List<String> askedFor(History history, String predecessor) {
    return history
        .find(EntryKind.SIBLING.entry(predecessor))
        .map(it -> List.of(it.result().asUtf8().split(" ")))
        .orElse(List.of(predecessor));
  }
}
