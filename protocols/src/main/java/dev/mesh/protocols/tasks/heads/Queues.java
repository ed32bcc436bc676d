package dev.mesh.protocols.tasks.heads;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.Lines;
import java.util.EnumMap;
import java.util.Map;

/** The leader's view of all lines of its ledger. It follows the state, and reads only the heads. */
public final class Queues implements Lines.Listener {
  /** The host asks for {@link #millisUntilDue} after each entry, and that reads every head. */
  private static final int MAX_WATCHED_LINES = 1_000;

  private final Map<Line.Purpose, LineHeads> all = new EnumMap<>(Line.Purpose.class);

  private final int maxLines;

  public Queues(LedgerState state, LedgerClock clock) {
    maxLines = state.bounds().lines();
    for (Line.Purpose purpose : Line.Purpose.values()) {
      all.put(purpose, new LineHeads(state.lines(), clock, () -> state.has(Behaviour.LANES)));
    }
    state.lines().stored().forEach(line -> of(line.purpose()).addStored(line));
    state.listen(this);
  }

  public LineHeads of(Line.Purpose purpose) {
    return all.get(purpose);
  }

  @Override
  public void added(Place place) {
    of(place.line().purpose()).add(place);
  }

  @Override
  public void removed(Place place) {
    of(place.line().purpose()).remove(place);
  }

  @Override
  public void stored() {
    all.values().forEach(LineHeads::trim);
  }

  public void dropEmpty() {
    all.values().forEach(LineHeads::dropEmpty);
  }

  /**
   * Returns the time until the next task becomes due, in ms. It is {@link Long#MAX_VALUE} if there
   * is none, or if there are too many lines to look.
   */
  public long millisUntilDue() {
    if (lines() > MAX_WATCHED_LINES) {
      return Long.MAX_VALUE;
    }
    long least = Long.MAX_VALUE;
    for (LineHeads heads : all.values()) {
      least = Math.min(least, heads.millisUntilDue());
    }
    return least;
  }

  /** Returns the number of lines, with those that have become empty since {@link #dropEmpty}. */
  public int lines() {
    int lines = 0;
    for (LineHeads heads : all.values()) {
      lines += heads.lines();
    }
    return lines;
  }

  /** Returns whether one more task may wait. Each line takes heap, and time in each turn. */
  public boolean hasLineFor(Bytes requirement) {
    return lines() < maxLines || of(Line.Purpose.WORKER).hasLineFor(requirement);
  }
}
