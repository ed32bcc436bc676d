package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The {@link Line}s of a ledger. The leader reads their heads from the rows, and learns of every
 * change through a {@link Listener}. A task in the heap has its places in no row.
 */
public final class Lines {
  /** Learns of the changes to the lines, while an entry is applied. */
  public interface Listener {
    void added(Place place);

    void removed(Place place);

    /** Says that {@link #read} can find all places now. */
    void stored();
  }

  private final BufferedRows rows;
  private Optional<Listener> listener = Optional.empty();

  public Lines(BufferedRows rows) {
    this.rows = rows;
  }

  public void setListener(Optional<Listener> next) {
    listener = next;
  }

  /** Returns the lines that have rows. */
  public List<Line> stored() {
    List<Line> all = new ArrayList<>();
    Key table = Table.LINES.key();
    for (List<Row> next = rows.first(table, 1); !next.isEmpty(); ) {
      Line line = Line.fromBytes(next.get(0).key().partsAfter(table).bytes());
      all.add(line);
      next = rows.first(of(line).prefix().end(), table.end(), 1);
    }
    return all;
  }

  /** Reads up to {@code limit} positions that follow {@code after}. */
  public List<Position> read(Line line, Position after, int limit) {
    List<Position> found = new ArrayList<>();
    PositionRows queue = of(line);
    queue.scan(queue.keyOf(after).next(), (it, rest) -> found.add(it) && found.size() < limit);
    return found;
  }

  /** Returns a place with the rank that it has against other lines. */
  public Place ranked(Place place) {
    return Rounds.ranked(rows, place);
  }

  private PositionRows of(Line line) {
    return new PositionRows(rows, Table.LINES.key().plus(line.toBytes()));
  }

  void write(Place place) {
    rows.add(
        of(place.line()).keyOf(place.position()), PositionRows.valueOf(place.position()).done());
  }

  void erase(Place place) {
    rows.delete(of(place.line()).keyOf(place.position()));
  }

  /** Tells the listener how a task has changed its places. */
  void announce(Optional<TaskRow> before, Optional<TaskRow> after) {
    if (listener.isPresent()) {
      before.ifPresent(task -> task.places().forEach(listener.get()::removed));
      after.ifPresent(task -> task.places().forEach(listener.get()::added));
    }
  }

  /** Changes places that belong to no task in the heap: writes their rows, and announces them. */
  public void exchange(Set<Place> before, Set<Place> after) {
    for (Place place : before) {
      if (!after.contains(place)) {
        erase(place);
        listener.ifPresent(it -> it.removed(place));
      }
    }
    for (Place place : after) {
      if (!before.contains(place)) {
        write(place);
        listener.ifPresent(it -> it.added(place));
      }
    }
  }

  public void announceStored() {
    listener.ifPresent(Listener::stored);
  }
}
