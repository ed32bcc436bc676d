package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.Comparator;

/** A position in a line. */
public record Place(Line line, Position position) {
  /** A task waits this much less for each level of its priority. */
  public static final long MILLIS_PER_PRIORITY = 10_000;

  /**
   * The order in which due tasks are served: by {@link Position#since}, less {@value
   * #MILLIS_PER_PRIORITY} ms for each level of priority. So low priorities do not starve.
   */
  public static final Comparator<Place> BY_RANK =
      Comparator.comparingLong(Place::rank)
          .thenComparingLong(it -> it.position().order())
          .thenComparing(it -> it.position().id());

  /** A task's order in the ledger has fewer bits than this. */
  private static final int ORDER_BITS = 48;

  public long rank() {
    return rankedSince() - line.priority() * MILLIS_PER_PRIORITY;
  }

  private long rankedSince() {
    return line.timing() == Line.Timing.WOKEN ? position.due() : position.since();
  }

  /** Returns this place with its rank, but due at a steady time. */
  public Place delayedUntil(long time) {
    return new Place(
        line.with(Line.Timing.STEADY),
        new Position(time, position.order(), position.id(), rankedSince(), position.bytes()));
  }

  /** Returns this place among those of all tenants. Within a round, the priority decides. */
  public Place inRound(long round) {
    long order = ((long) (Byte.MAX_VALUE - line.priority()) << ORDER_BITS) + position.order();
    return new Place(
        line.forTenants(),
        new Position(round, order, position.id(), position.since(), position.bytes()));
  }

  /** Returns the round of a place in a line that {@link Line#hasRounds}. */
  public long round() {
    return line.isFair() ? position.due() : position.order();
  }

  public boolean isDue(Stamp now) {
    return line.isFair() || position.due() <= line.time(now);
  }

  /** Returns for how long the task has been due; in a fair line, since its round began. */
  public long waitMillis(Stamp now) {
    return line.time(now)
        - (line.isFair() || line.timing() == Line.Timing.WOKEN ? position.since() : position.due());
  }

  public Place with(Line.Purpose purpose) {
    return new Place(line.with(purpose), position);
  }

  public void writeTo(BinaryWriter out) {
    position.writeTo(out.bytes(line.toBytes()));
  }

  public static Place readFrom(BinaryReader in) {
    return new Place(Line.fromBytes(in.bytes()), Position.readFrom(in));
  }
}
