package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides between the tickets of other ledgers and the tasks of this one that need the same
 * permits. A ticket needs no free worker, so it would otherwise always get a permit first.
 *
 * <p>A tenant waits since its round began. Against a tenant, the tasks without one wait since their
 * first one came up, and not since the beginning of a flood. So the two sides take turns.
 */
final class TicketRivals {
  /** A task that waits for a worker holds back later tickets for a permit for so long... */
  private static final long HOLD_BACK_MILLIS = 5_000;

  /** ...in each period of this length, so that busy workers do not leave the permit unused. */
  private static final long HOLD_BACK_EVERY_MILLIS = 30_000;

  private static final int MAX_REMEMBERED = 10_000;

  /** One wait of a task or a ticket. A task that waits again has had a later award. */
  private record Wait(String id, long token) {}

  private final LedgerClock clock;
  private final Claims claims;
  private final LedgerState state;

  /** When each task began to hold tickets back. A task that waits again has another position. */
  private final Map<Position, Long> holdsSince = new HashMap<>();

  /** When each task or ticket without a tenant first met a tenant. */
  private final Map<Wait, Long> cameUpAt = new HashMap<>();

  TicketRivals(Books books, Claims claims) {
    this.clock = books.clock();
    this.claims = claims;
    this.state = books.state();
  }

  /** Returns whether a task of this ledger gets the next permit before a ticket. */
  boolean holdBack(Place ticket) {
    List<Place> rivals =
        state.rivalsOf(ticket.position().id()).stream()
            .filter(
                it -> it.isDue(clock.stamp()) && claims.hasAnyWorkerFor(it.line().requirement()))
            .toList();
    if (ticket.line().priority() == Line.SHELVED_PRIORITY) {
      return rivals.stream().anyMatch(it -> Place.BY_RANK.compare(it, ticket) <= 0);
    }
    Optional<Place> otherSide =
        rivals.stream().filter(it -> takeTurns(it, ticket)).min(Place.BY_RANK);
    return otherSide.filter(it -> waitsSince(it) <= waitsSince(ticket) && mayHold(it)).isPresent()
        || rivals.stream()
            .anyMatch(it ->
                !takeTurns(it, ticket) && Place.BY_RANK.compare(it, ticket) <= 0 && mayHold(it));
  }

  private boolean takeTurns(Place one, Place other) {
    return one.line().hasRounds() != other.line().hasRounds() && state.has(Behaviour.LANES);
  }

  private long waitsSince(Place place) {
    if (place.line().hasRounds()) {
      return place.position().since();
    }
    String id = place.position().id();
    long token =
        place.line().purpose() == Line.Purpose.TICKET
            ? 0
            : state
                .findBrief(id)
                .flatMap(it -> it.record().award())
                .map(it -> it.token())
                .orElse(0L);
    return firstSeen(cameUpAt, new Wait(id, token));
  }

  private boolean mayHold(Place rival) {
    long since = firstSeen(holdsSince, rival.position());
    return (clock.steady() - since) % HOLD_BACK_EVERY_MILLIS < HOLD_BACK_MILLIS;
  }

  private <T> long firstSeen(Map<T, Long> times, T what) {
    if (times.size() >= MAX_REMEMBERED) {
      times.clear();
    }
    return times.computeIfAbsent(what, any -> clock.steady());
  }
}
