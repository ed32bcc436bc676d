package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.table.Seat;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.Optional;

/**
 * The tasks that wait for a time before they join the queues of their keys. The leader lets such a
 * task join a little after its time, and no later task of its key may overtake it meanwhile.
 */
public final class KeyDelays {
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
    Seat.Arrival arrival = task.seat().arrival();
    if (arrival.delayedUntil() == until) {
      return task;
    } else if (arrival.delayedUntil() != 0) {
      rows.delete(rowOf(task, arrival.delayedUntil()));
    }
    if (until != 0) {
      rows.add(rowOf(task, until), Bytes.EMPTY);
      mayHaveRows = true;
    }
    return task.with(task.seat().with(arrival.delayedUntil(until)));
  }

  /** Returns the id of a task whose time has come, and that must join before this one. */
  public Optional<String> firstBefore(TaskRow task, long wallMillis) {
    if (!mayHaveRows) {
      return Optional.empty();
    }
    long own = task.seat().arrival().delayedUntil();
    Key all = rowsOf(task);
    Key end = own == 0 || own > wallMillis ? all.plus(wallMillis + 1) : rowOf(task, own);
    return rows.first(all, end, 1).stream().map(it -> it.key().endingAfter(all, 2)).findFirst();
  }
}
