package dev.mesh.task.calls;

import dev.mesh.task.Tasks;
import dev.mesh.task.json.HistoryJson;
import java.util.concurrent.CompletionStage;

/**
 * Reads a history with the lengths of its steps, which the records of the Java API lack.
 * Thread-safe.
 */
public interface HistoryReads {
  /** Works like {@link Tasks#history}. */
  CompletionStage<HistoryJson> timedHistory(String id, int from);

  static CompletionStage<HistoryJson> timedHistory(Tasks tasks, String id, int from) {
    return tasks instanceof HistoryReads it
        ? it.timedHistory(id, from)
        : tasks.history(id, from).thenApply(HistoryJson::of);
  }
}
