package dev.mesh.cli.task;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.client.ClientException;
import dev.mesh.client.StoredHistory;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the steps that a handler has called, and that have no outcome, such as one that it has
 * given up. Only the notes in the whole history name them. The page's spans.js reads the same
 * notes.
 */
final class UnfinishedSteps {
  /**
   * Each line of {@link EntryKind#CALLS} begins with a name. Other calls have a colon or a sign.
   */
  private static final Pattern STEP_NAME = Pattern.compile("[\\w.~-]+");

  private UnfinishedSteps() {}

  /** Returns none while an attempt runs or is due, and for JSON. Reports a failed read. */
  static List<String> of(ClientOptions mesh, TaskView task) {
    if (mesh.json() || task.attempt() == 0 || !(task.status().terminal() || isBetweenRuns(task))) {
      return List.of();
    }
    try {
      return in(StoredHistory.read(mesh.tasks(), task.id()));
    } catch (ClientException e) {
      mesh.console().report("mesh: steps without a result may be missing: " + e.getMessage());
      return List.of();
    }
  }

  private static boolean isBetweenRuns(TaskView task) {
    List<TaskView.Entry> events = task.history();
    return task.status() == TaskStatus.QUEUED
        && !events.isEmpty()
        && events.get(events.size() - 1).status() == TaskStatus.AWARDED;
  }

  private static List<String> in(StoredHistory history) {
    if (history.has(EntryKind.OMITTED.entry())) {
      return List.of(); // the outcomes may be among the entries that are left out
    }
    Stream<String> called =
        history
            .find(EntryKind.CALLS.entry())
            .orElse(Bytes.EMPTY)
            .asUtf8()
            .lines()
            .map(it -> it.split(" ", 2)[0]);
    return Stream.of(called, history.note().working().stream(), history.note().awaited().stream())
        .flatMap(it -> it)
        .filter(STEP_NAME.asMatchPredicate())
        .distinct()
        .filter(it -> !history.has(it) && !history.has(EntryKind.FAILED.entry(it)))
        .toList();
  }
}
