package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.table.Seat;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.Optional;

/**
 * The tasks that wait for a time before they join the queues of their keys. The leader lets such a
 * task join a little after its time, and no later task of its key may overtake it meanwhile. Such a
 * later task is a <em>follower</em>. The rows of followers come last, in the order of the steady
 * clock, and have the wall time of their arrival as their values.
 */
public final class KeyDelays {
  /** Lies beyond all times of the wall clock. */
  private static final long FOLLOWERS = 1L << 62;

  private final BufferedRows rows;

  /** False if there is no row, which spares each task with a key a read. */
  private boolean mayHaveRows;

  KeyDelays(BufferedRows rows) {
    this.rows = rows;
    this.mayHaveRows = !rows.first(Table.KEY_DELAYS.key(), 1).isEmpty();
  }

  private static Key rowsOf(TaskRow task) {
    return Table.KEY_DELAYS.key().plus(task.spec().serial().orElseThrow().key());
  }

  private static Key rowOf(TaskRow task, long time) {
    return rowsOf(task).plus(time).plus(task.record().order()).endingIn(task.id());
  }

  /** Returns a task that waits until a time by the wall clock, or with 0 one that does not. */
  public TaskRow delay(TaskRow task, long until) {
    return delay(task, until, Bytes.EMPTY);
  }

  /** Returns a due task that waits for those before it. */
  public TaskRow follow(TaskRow task, Stamp now) {
    return delay(
        task, FOLLOWERS + now.steady(), new BinaryWriter(Long.BYTES).i64(now.wall()).done());
  }

  private TaskRow delay(TaskRow task, long until, Bytes value) {
    Seat.Arrival arrival = task.seat().arrival();
    if (arrival.delayedUntil() == until) {
      return task;
    } else if (arrival.delayedUntil() != 0) {
      rows.delete(rowOf(task, arrival.delayedUntil()));
    }
    if (until != 0) {
      rows.add(rowOf(task, until), value);
      mayHaveRows = true;
    }
    return task.with(task.seat().with(arrival.delayedUntil(until)));
  }

  /** Returns the id of a task whose time has come, and that must join before this one. */
  public Optional<String> firstBefore(TaskRow task, long wallMillis) {
    if (!mayHaveRows) {
      return Optional.empty();
    }

    Key all = rowsOf(task);
    Optional<Row> follower =
        rows.first(all.plus(FOLLOWERS), all.end(), 1).stream()
            .filter(it -> !it.value().isEmpty())
            .findFirst();
    long limit =
        Math.min(
            wallMillis, follower.map(it -> new BinaryReader(it.value()).i64()).orElse(wallMillis));
    return rows.first(all, all.plus(limit + 1), 1).stream()
        .findFirst()
        .or(() -> follower)
        .map(it -> it.key().endingAfter(all, 2))
        .filter(it -> !it.equals(task.id()));
  }
}
