package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.Notes;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.queues.KeyQueue;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.ExactKinds;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.Optional;

/**
 * Decides when the state of an idle key expires. The time to live of the latest task that has run
 * counts. From {@link Behaviour#TTL_OF_WRITER} on, that of an exact kind counts only while the kind
 * is the state's last writer. That of another kind covers any state, with a warning.
 */
public record StateLifetimes(CurrentEntry entry, KeyRows keyRows, ExactKinds exactKinds) {
  private boolean coversOnlyOwnState(TaskRow task) {
    return entry.has(Behaviour.TTL_OF_WRITER)
        && exactKinds.covers(task.kind(), task.record().history());
  }

  /** Returns the row of a key with its head's time to live, if that counts. */
  KeyQueue withTtlOf(TaskRow head, KeyQueue row) {
    Serial serial = head.spec().serial().orElseThrow();
    if (serial.ttlMillis() == 0) {
      return row;
    } else if (!coversOnlyOwnState(head)) {
      return row.with(new KeyQueue.Ttl(serial.ttlMillis(), ""));
    }
    return keyRows.states().writerOf(serial.key()).equals(head.kind())
        ? row.with(new KeyQueue.Ttl(serial.ttlMillis(), head.kind()))
        : row;
  }

  /** Returns the row of a key whose last task has left. */
  KeyQueue idle(String key, KeyQueue.Ttl ttl) {
    boolean expires =
        ttl.millis() > 0
            && !keyRows.state(key).isEmpty()
            && (ttl.onlyKind().isEmpty() || ttl.onlyKind().equals(keyRows.states().writerOf(key)));
    return expires ? KeyQueue.idle(ttl, entry.steady() + ttl.millis()) : KeyQueue.IDLE;
  }

  /**
   * Returns a task that ends, with a warning if it gives another kind's state a new time to live.
   */
  public TaskRow warned(TaskRow task, Status how) {
    History history = task.record().history();
    Optional<Serial> serial = task.spec().serial().filter(it -> it.ttlMillis() > 0);
    if (serial.isEmpty()
        || !entry.has(Behaviour.TTL_OF_WRITER)
        || !task.isHead()
        || task.record().award().isEmpty()
        || coversOnlyOwnState(task)
        || (how == Status.COMPLETED && history.has(EntryKind.NEXT_KEY_STATE))) {
      return task;
    }
    String key = serial.get().key();
    long millis = serial.get().ttlMillis();
    String writer = keyRows.states().writerOf(key);
    if (writer.isEmpty()
        || writer.equals(task.kind())
        || keyRows.read(key).ttl().millis() == millis) {
      return task;
    }
    String warning =
        "this task's time to live deletes the state that the kind '%s' has written, once the key '%s' is idle for %s ms; to keep such a state, use another key, or make the kind '%s' exact"
            .formatted(writer, key, millis, task.kind());
    return task.with(Notes.withWarning(history, warning, entry.wall()));
  }
}
