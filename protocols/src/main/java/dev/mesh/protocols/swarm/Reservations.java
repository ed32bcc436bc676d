package dev.mesh.protocols.swarm;

import dev.mesh.protocols.clock.FutureStamps;
import java.util.ArrayList;
import java.util.List;

/**
 * The paths that the agents of a swarm work on. Two reservations clash if they belong to different
 * agents, their {@link PathPatterns} overlap, and at least one is exclusive. Reservations are
 * advisory: they do not prevent anyone from writing a file.
 */
public record Reservations(List<Reservation> all) {
  public static final Reservations NONE = new Reservations(List.of());

  static final int MAX = 500;

  /**
   * A path pattern that an agent has reserved until a point in mesh time.
   *
   * @param sinceMillis when the reservation was made; 0 if that is unknown
   * @param doubtedMillis when {@code sinceMillis} was first found in the future; 0 if it was not
   */
  public record Reservation(
      String agent,
      String path,
      boolean exclusive,
      long untilMillis,
      long sinceMillis,
      long doubtedMillis) {
    public Reservation {
      path = PathPatterns.normalize(path);
    }

    private Reservation seenAt(long nowMillis) {
      long doubted = doubtedMillis == 0 ? nowMillis : Math.min(doubtedMillis, nowMillis);
      return new Reservation(
          agent,
          path,
          exclusive,
          untilMillis,
          sinceMillis,
          FutureStamps.isInFuture(sinceMillis, nowMillis) ? doubted : 0);
    }

    private boolean hasExpired(long nowMillis) {
      return nowMillis
          >= (doubtedMillis == 0 ? untilMillis : doubtedMillis + untilMillis - sinceMillis);
    }

    boolean clashesWith(Reservation other) {
      return !agent.equals(other.agent)
          && (exclusive || other.exclusive)
          && PathPatterns.overlap(path, other.path);
    }
  }

  public Reservations {
    all = List.copyOf(all);
  }

  /**
   * Drops the reservations that have expired. One that was made under a clock that was ahead
   * expires once its whole duration has passed since that was noticed.
   */
  public Reservations at(long nowMillis) {
    return new Reservations(
        all.stream()
            .map(it -> it.seenAt(nowMillis))
            .filter(it -> !it.hasExpired(nowMillis))
            .toList());
  }

  /** Returns the reservations of agents that are not in the roster. */
  public List<Reservation> abandoned(Roster roster) {
    return all.stream().filter(it -> roster.sessionOf(it.agent()).isEmpty()).toList();
  }

  /** Drops exactly these reservations. One that was made again in the meantime stays. */
  public Reservations without(List<Reservation> ended) {
    return new Reservations(all.stream().filter(it -> !ended.contains(it)).toList());
  }

  /** Returns the existing reservations that clash with any of the wanted reservations. */
  public List<Reservation> clashes(List<Reservation> wanted) {
    return all.stream().filter(held -> wanted.stream().anyMatch(held::clashesWith)).toList();
  }

  /**
   * Adds all wanted reservations, or none if one clashes. A reservation replaces the agent's
   * earlier one for the same path.
   */
  public Reservations reserve(List<Reservation> wanted) {
    if (!clashes(wanted).isEmpty()) {
      return this;
    }
    List<Reservation> more = new ArrayList<>(all);
    for (Reservation next : wanted) {
      more.removeIf(it -> it.agent().equals(next.agent()) && it.path().equals(next.path()));
      more.add(next);
    }
    if (more.size() > MAX) {
      throw new SwarmException(
          "a swarm can have %s reservations; release some, or reserve whole folders"
              .formatted(MAX));
    }
    return new Reservations(more);
  }

  /**
   * Drops an agent's reservations for these paths, or all of its reservations if {@code paths} is
   * empty.
   */
  public Reservations release(String agent, List<String> paths) {
    List<String> named = paths.stream().map(PathPatterns::normalize).toList();
    List<Reservation> rest = new ArrayList<>(all);
    rest.removeIf(it -> it.agent().equals(agent) && (named.isEmpty() || named.contains(it.path())));
    return new Reservations(rest);
  }
}
