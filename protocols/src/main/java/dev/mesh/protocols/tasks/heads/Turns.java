package dev.mesh.protocols.tasks.heads;

import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;

/**
 * Decides between the lines of tenants and the other lines that have the same workers or permits.
 * They take turns, the one that has waited longest first. A turn is one round of a line of tenants,
 * or the best task without a tenant; so these tasks count as one more tenant.
 *
 * <p>Only the leader knows the turns. The next one begins anew, which costs at most one round.
 */
final class Turns {
  private static final int MAX_REMEMBERED = 10_000;

  /** The rounds of one tenant are so far apart, see {@code Rounds}. */
  private static final int NUMBERS_PER_ROUND = 2;

  /**
   * The latest turn of the tenants or of the other tasks with one requirement.
   *
   * @param waitedSince {@code servedAt} before this turn
   * @param servedAt the number of the latest start
   * @param nextRound the first round that is not part of this turn
   */
  private record Turn(long waitedSince, long servedAt, long nextRound) {
    static final Turn NONE = new Turn(0, 0, 0);

    boolean covers(Place place) {
      return place.line().hasRounds() && place.round() < nextRound;
    }
  }

  private final Map<Line, Turn> latest = new LinkedHashMap<>();
  private long starts;

  /** The task that has last won against another. A start without a rival uses no turn. */
  private Optional<Place> winner = Optional.empty();

  private static Line partyOf(Place place) {
    Line line = place.line();
    return line.hasRounds() ? line.with(Line.Timing.FAIR) : line.market().with(Line.Timing.STEADY);
  }

  private Turn turnOf(Place place) {
    return latest.getOrDefault(partyOf(place), Turn.NONE);
  }

  private long waitsSince(Place place) {
    Turn turn = turnOf(place);
    return turn.covers(place) ? turn.waitedSince() : turn.servedAt();
  }

  /** The heads of some lines, from which the next one can be taken. */
  final class Contest {
    private record Entrant(Place place, long waitsSince) {}

    private static final Comparator<Entrant> ORDER =
        Comparator.comparingLong(Entrant::waitsSince).thenComparing(Entrant::place, Place.BY_RANK);

    /** Tenants with the same workers have two lines if some of them wait for a rate. */
    private static final Comparator<Entrant> BY_ROUND =
        Comparator.comparingLong(Entrant::waitsSince)
            .thenComparingLong(it -> it.place().round())
            .thenComparing(ORDER);

    private final PriorityQueue<Place> others = new PriorityQueue<>(Place.BY_RANK);
    private final PriorityQueue<Entrant> tenants = new PriorityQueue<>(BY_ROUND);
    private final boolean isByTurns;

    /**
     * @param isByTurns false lets the rank alone decide
     */
    Contest(Collection<Place> heads, boolean isByTurns) {
      this.isByTurns = isByTurns;
      heads.forEach(this::add);
    }

    void add(Place head) {
      if (isByTurns && head.line().hasRounds()) {
        tenants.add(new Entrant(head, waitsSince(head)));
      } else {
        others.add(head);
      }
    }

    Optional<Place> takeFirst() {
      if (tenants.isEmpty()) {
        return Optional.ofNullable(others.poll());
      }
      boolean hasRival = tenants.size() > 1 || !others.isEmpty();
      Place other = others.peek();
      boolean isOthersTurn =
          other != null
              && ORDER.compare(new Entrant(other, waitsSince(other)), tenants.element()) < 0;
      Optional<Place> first =
          Optional.of(isOthersTurn ? others.remove() : tenants.remove().place());
      winner = hasRival ? first : winner;
      return first;
    }
  }

  /**
   * Counts the start of a task, and returns the action that takes it back if the state refuses it.
   */
  Runnable start(String id) {
    Place place = winner.filter(it -> it.position().id().equals(id)).orElse(null);
    if (place == null) {
      return () -> {};
    }
    winner = Optional.empty();
    if (latest.size() >= MAX_REMEMBERED) {
      latest.clear();
    }
    Turn before = turnOf(place);
    long nextRound = place.line().hasRounds() ? place.round() + NUMBERS_PER_ROUND : 0;
    Line party =
        Line.fromBytes(partyOf(place).toBytes()); // a slice would keep a log entry in the heap
    latest.put(
        party,
        new Turn(
            waitsSince(place), ++starts, before.covers(place) ? before.nextRound() : nextRound));
    return () ->
        latest.computeIfPresent(
            party, (same, now) -> now.servedAt() > before.servedAt() ? before : now);
  }
}
