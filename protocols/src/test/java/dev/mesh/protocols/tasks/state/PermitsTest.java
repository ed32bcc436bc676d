package dev.mesh.protocols.tasks.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.queues.LimitKey;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * No limit gives out a permit twice or too early, also not to another ledger with another clock.
 */
class PermitsTest {
  private static final Limit ONE = new Limit("key", 1, 0);
  private static final Limit RATE = new Limit("key", 1, 1_000);
  private static final int HOME = new LedgerId(0, 2).homeOf(ONE);
  private static final int OTHER = 1 - HOME;

  private final StateFixture home = ledger(HOME, 100_000);
  private final StateFixture other = ledger(OTHER, 500_000);
  private final List<String> ids =
      IntStream.range(0, 40).mapToObj(i -> "t" + i).filter(other.ledger::keeps).toList();

  private static StateFixture ledger(int number, long now) {
    StateFixture ledger = new StateFixture(StateFixture.SMALL);
    ledger.ledger = new LedgerId(number, 2);
    ledger.now = now;
    return ledger;
  }

  private static Letter.Batch letters(StateFixture from, StateFixture to) {
    return from.state.mail.unconfirmed(to.ledger.number(), 0, Integer.MAX_VALUE);
  }

  private static void post(StateFixture from, StateFixture to) {
    to.apply(it -> it.add(new Change.Deliver(letters(from, to))));
    from.apply(it ->
        it.add(
            new Change.Delivered(
                to.ledger.number(), to.state.mail.lastReceived(from.ledger.number()))));
  }

  private Verdict grant(long ticket) {
    return home.apply(it -> it.add(new Change.Grant(OTHER + "/" + ticket)));
  }

  private Place ticket() {
    return new LimitKey(home.state.rows, "key")
        .shown().stream()
            .filter(it -> it.line().purpose() == Line.Purpose.TICKET)
            .findFirst()
            .orElseThrow();
  }

  @Test
  void aTicketIsGrantedOnceAndLeavesNoRow() {
    ids.subList(0, 2).forEach(it -> other.submit(it, ONE));
    post(other, home);

    assertEquals(
        List.of(Verdict.DONE, Verdict.STALE, Verdict.TOO_MANY, Verdict.STALE),
        List.of(grant(1), grant(1), grant(2), grant(3)));
    home.restart();
    post(home, other);
    other.end(ids.get(0), other.award(ids.get(0)), Status.COMPLETED);
    other.end(ids.get(1), 0, Status.CANCELLED);
    post(other, home);
    List.of(home, other).forEach(StateFixture::restart);

    assertEquals(
        0,
        home.disk.size(Table.TICKETS)
            + home.disk.size(Table.OUTBOX)
            + other.disk.size(Table.OUTBOX));
  }

  @Test
  void aGrantForAWithdrawnTicketDoesNotStartItsTask() {
    String id = ids.get(0);
    other.submit(id, ONE);
    post(other, home);
    grant(1);
    other.end(id, 0, Status.FAILED);
    other.apply(it -> it.add(new Change.Reopen(id)));

    post(home, other);

    assertEquals(Verdict.TOO_MANY, other.tryAward(id));
  }

  @Test
  void lettersTakeEffectOnceAndInOrder() {
    ids.subList(0, 3).forEach(it -> other.submit(it, ONE));
    Letter.Batch all = letters(other, home);

    home.apply(
        it -> it.add(new Change.Deliver(new Letter.Batch(OTHER, 2, all.letters().subList(1, 3)))));
    assertEquals(0, home.state.mail.lastReceived(OTHER));
    home.apply(it -> it.add(new Change.Deliver(all)));
    home.apply(it -> it.add(new Change.Deliver(all)));

    assertEquals(3, home.state.mail.lastReceived(OTHER));
    assertEquals(3, new LimitKey(home.state.rows, "key").tasks());
  }

  @Test
  void anEntryTakesOneLotOfLetters() {
    ids.subList(0, 10).forEach(it -> other.submit(it, ONE));

    post(other, home);

    assertEquals(StateFixture.SMALL.lot(), home.state.mail.lastReceived(OTHER));
  }

  @Test
  void aTicketKeepsItsAgeOnTheClockOfTheOtherLedger() {
    other.submit(ids.get(0), ONE);

    post(other, home);

    assertEquals(home.now, ticket().position().since());
    assertEquals(home.now, ticket().position().due());
  }

  @Test
  void aShelvedTicketWaitsBehindALaterOne() {
    other.submit(ids.get(0), ONE);
    post(other, home);
    grant(1);
    post(home, other);

    other.apply(it -> it.add(new Change.Shelve(ids.get(0))));
    post(other, home);
    assertEquals(Line.SHELVED_PRIORITY, ticket().line().priority());
    assertTrue(ticket().position().since() > home.now + Duration.ofDays(365).toMillis());
    other.restart();
    assertTrue(other.row(ids.get(0)).permit().isShelved());
  }

  @ParameterizedTest
  @CsvSource({"300, 1300", "-5000, 1000", "9000, 1400"})
  void aRateCountsFromTheStartAsFarAsTheWorkersClockIsCredible(long startedAfter, long freeAfter) {
    StateFixture ledger = new StateFixture(StateFixture.SMALL);
    List.of("a", "b").forEach(it -> ledger.submit(it, RATE));
    long awardedAt = ledger.now;
    long startedAt = ledger.wall() + startedAfter;
    long token = ledger.award("a");
    ledger.now += 400;
    ledger.apply(it ->
        it.add(
            new Change.End(
                "a", token, new End(Status.COMPLETED, Bytes.EMPTY, startedAt, ledger.wall()))));

    Set<Place> shown = new LimitKey(ledger.state.rows, "key").shown();
    assertTrue(
        shown.stream().anyMatch(it -> it.position().due() == awardedAt + freeAfter),
        shown::toString);
    ledger.now = awardedAt + freeAfter - 1;
    assertEquals(Verdict.TOO_MANY, ledger.tryAward("b"));
    ledger.now++;
    assertEquals(Verdict.DONE, ledger.tryAward("b"));
  }

  @Test
  void aTaskWithAGreaterMaxIsShownWhileASmallerLimitIsFull() {
    StateFixture ledger = new StateFixture(StateFixture.SMALL);
    ledger.submit("a", ONE);
    ledger.award("a");
    ledger.submit("wide", new Limit("key", 2, 0));
    ledger.submit("narrow", ONE);
    ledger.restart();

    assertEquals(
        List.of("wide"),
        new LimitKey(ledger.state.rows, "key")
            .shown().stream()
                .filter(it -> it.line().purpose() == Line.Purpose.WORKER)
                .map(it -> it.position().id())
                .toList());
  }
}
