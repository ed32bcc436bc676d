package dev.mesh.http.json;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.metrics.Backlog;
import dev.mesh.task.KeySpace;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskCounts.Kind;
import dev.mesh.task.json.Answers;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Optional;

/** Writes the counts of tasks, for {@code GET /v1/counts} and {@code GET /v1/status}. */
public final class CountsJson {
  private static final int KINDS_IN_STATUS = 5;

  private CountsJson() {}

  /** Writes all kinds, in alphabetical order. */
  public static ObjectNode write(TaskCounts counts, Optional<KeySpace> keys) {
    return Wire.write(of(counts, keys, counts.kinds(), Optional.empty()));
  }

  /** Returns the busiest kinds, and the number of the others. */
  public static Answers.Counts brief(TaskCounts counts, Optional<KeySpace> keys) {
    Backlog backlog = Backlog.of(counts, KINDS_IN_STATUS);
    return of(counts, keys, backlog.busiest(), Optional.of(backlog.others().size()));
  }

  private static Answers.Counts of(
      TaskCounts counts, Optional<KeySpace> keys, List<Kind> shown, Optional<Integer> more) {
    Kind all = nameless(Backlog.sum(counts.kinds()));
    return new Answers.Counts(all, new TaskCounts(shown, counts.retention()), keys, more);
  }

  /** Returns counts that are written without the field {@code kind}. */
  static Kind nameless(Kind it) {
    return new Kind("", it.states(), it.totals(), it.oldestWait(), it.openBytes(), it.usedShare());
  }
}
