package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.spec.WorkerId;

/**
 * The room that an ended task takes on a page of {@link EndedTasks}. The log names pages by number,
 * so every build must close a page after the same task. The weights are therefore constants of the
 * protocol: they stay as they are when the binary form of a record changes.
 */
final class PageWeight {
  private static final int TASK = 96;
  private static final int AWARD = 34;
  private static final int SESSION = 4;
  private static final int NOTE = 20;
  private static final int STEP = 20;
  private static final int WAIT = 16;

  private PageWeight() {}

  static int of(TaskRecord ended) {
    int weight = TASK + of(ended.id()) + ended.content().length();
    weight += ended.end().orElseThrow().output().length();
    weight += ended.award().map(award -> AWARD + of(award.worker())).orElse(0);
    for (Tries.Note note : ended.tries().notes()) {
      weight += NOTE + of(note.peer().value()) + of(note.text());
    }
    for (HistoryEntry step : ended.history().entries()) {
      weight += STEP + of(step.name()) + step.result().length() + of(step.peer());
    }
    return weight
        + ended
            .history()
            .awaits()
            .map(it -> WAIT + of(it.step()) + of(it.task().orElse("")))
            .orElse(0);
  }

  private static int of(WorkerId worker) {
    return of(worker.peer().value()) + worker.session().map(id -> SESSION + of(id)).orElse(0);
  }

  private static int of(String text) {
    return Bytes.utf8(text).length();
  }
}
