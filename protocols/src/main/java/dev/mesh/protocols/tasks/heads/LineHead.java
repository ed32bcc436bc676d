package dev.mesh.protocols.tasks.heads;

import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.table.Lines;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * The first positions of a {@link Line}: a window that is read ahead from the rows, and the
 * positions of the tasks that have no row yet.
 */
final class LineHead {
  private static final int FIRST_READ = 4;
  private static final int MAX_READ = 256;

  private final Line line;
  private final Lines rows;
  private final NavigableSet<Position> known = new TreeSet<>();

  /** All positions up to this one are known; empty if all positions of the line are. */
  private Optional<Position> readUpTo;

  /** The size of the window. It grows while the line moves, so that idle lines take little heap. */
  private int size = FIRST_READ;

  /**
   * @param hasRows whether the line has rows that are not announced
   */
  LineHead(Line line, Lines rows, boolean hasRows) {
    this.line = line;
    this.rows = rows;
    this.readUpTo = hasRows ? Optional.of(Position.FIRST) : Optional.empty();
  }

  Line line() {
    return line;
  }

  void add(Position position) {
    known.add(position);
  }

  void remove(Position position) {
    known.remove(position);
  }

  Optional<Position> first() {
    return after(Position.FIRST);
  }

  /** Returns the position that follows {@code previous}. */
  Optional<Position> after(Position previous) {
    Position next = known.higher(previous);
    while (readUpTo.isPresent() && (next == null || next.compareTo(readUpTo.get()) > 0)) {
      size = Math.min(MAX_READ, 2 * size);
      List<Position> more = rows.read(line, readUpTo.get(), size);
      known.addAll(more);
      readUpTo = more.size() < size ? Optional.empty() : Optional.of(more.get(size - 1));
      next = known.higher(previous);
    }
    return Optional.ofNullable(next);
  }

  /** Forgets the positions beyond the window. Call this only while all positions have rows. */
  void trim() {
    readUpTo.ifPresent(last -> known.tailSet(last, false).clear());
    if (known.size() > size) {
      readUpTo = known.stream().skip(size - 1L).findFirst();
      known.tailSet(readUpTo.orElseThrow(), false).clear();
    }
  }
}
