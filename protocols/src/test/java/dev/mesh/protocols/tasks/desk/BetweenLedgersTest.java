package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.calls.MailSender;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Limit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Predecessors and limits hold across ledgers, also if letters are lost or come twice. */
class BetweenLedgersTest {
  /** A lot has room for 4 tasks, and an entry for 3 letters. */
  private static final LedgerBounds SMALL =
      new LedgerBounds(
          100,
          1 << 20,
          10,
          1_000,
          1 << 17,
          1_560,
          4,
          64,
          4,
          100,
          2,
          4_096,
          100,
          100,
          LedgerBounds.DEFAULT.largeBytes(),
          LedgerBounds.DEFAULT.streamBytes());

  private final LedgerPair pair = new LedgerPair(SMALL);
  private final LedgerPair.Side first = pair.first;
  private final LedgerPair.Side second = pair.second;

  private void offerBoth() {
    first.offer(100, "work");
    second.offer(100, "work");
  }

  private static List<String> submit(LedgerPair.Side side, int count, SpecBuilder spec) {
    return IntStream.range(0, count).mapToObj(i -> side.submit("t" + i, spec)).sorted().toList();
  }

  // ---- letters

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void allSuccessorsGetTheResultAndNoLetterStays(int level) {
    pair.level = level;
    offerBoth();
    String before = first.submit("before", spec());
    List<String> successors = submit(second, 10, spec().after(before));
    assertEquals(List.of(before), pair.held());

    first.end(before, Outcome.SUCCESS, "result");

    assertEquals(successors, pair.held());
    for (String id : successors) {
      History history = second.state.openTask(id).orElseThrow().history();
      assertEquals("result", history.find("after:" + before).orElseThrow().result().asUtf8());
    }
    assertTrue(first.isIdle());
    assertEquals(List.of(), second.state.mail().addressees());
  }

  @Test
  void sendsLostLettersAgainInBatchesAfterTheTimeOut() {
    offerBoth();
    String before = first.submit("before", spec());
    first.end(before, Outcome.SUCCESS, "");
    pair.losesLetters = true;
    List<String> successors = submit(second, 7, spec().after(before));
    pair.losesLetters = false;

    pair.pass(MailSender.TIMEOUT_MILLIS - 1);
    assertEquals(1, pair.sent.size());
    pair.pass(1);

    assertEquals(successors, pair.held());
    assertEquals(3, pair.sent.stream().mapToInt(it -> it.letters().size()).max().orElseThrow());
  }

  @Test
  void aLetterOutlivesARestartOfBothLedgersAndCountsOnce() {
    Limit two = first.limit(2, 0);
    offerBoth();
    pair.losesConfirmations = true;
    String early = second.submit("early", spec().limit(two));
    assertFalse(first.isIdle());
    first.restart();
    second.restart();
    pair.losesConfirmations = false;
    offerBoth();

    String late = second.submit("late", spec().limit(two));

    assertEquals(List.of(early, late), pair.held());
  }

  @Test
  void aLedgerWithOnlyALetterLeftIsNotIdle() {
    offerBoth();
    String before = first.submit("before", spec());
    second.submit("after", spec().after(before));
    pair.losesLetters = true;

    first.end(before, Outcome.SUCCESS, "");

    assertFalse(first.isIdle());
  }

  @Test
  void aResultWaitsOnceOnDiskWhileTheOtherLedgerIsAway() {
    offerBoth();
    String before = first.submit("before", spec());
    List<String> successors = submit(second, 12, spec().after(before));
    pair.losesLetters = true;

    first.end(before, Outcome.SUCCESS, "r".repeat(6_000));
    first.restart();
    pair.pass(1);
    assertEquals(3, first.state.mail().unconfirmed(1, 0, Integer.MAX_VALUE).letters().size());
    pair.losesLetters = false;
    pair.pass(MailSender.TIMEOUT_MILLIS);

    assertEquals(successors, pair.held());
    assertTrue(first.isIdle());
  }

  @Test
  void aSuccessorThatComesDuringTheNewsIsToldToo() {
    offerBoth();
    String before = first.submit("before", spec());
    submit(second, 12, spec().after(before));
    pair.losesLetters = true;
    first.end(before, Outcome.SUCCESS, "r".repeat(6_000));
    pair.losesLetters = false;

    second.submit("a-low-id", spec().after(before));
    second.submit("z-high-id", spec().after(before));
    pair.pass(MailSender.TIMEOUT_MILLIS);

    assertEquals(14, pair.held().size());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aSuccessorFailsWithItsPredecessorAndRunsAfterBothRetries(int level) {
    pair.level = level;
    offerBoth();
    String before = first.submit("before", spec());
    String after = second.submit("after", spec().after(before));
    first.end(before, Outcome.PERMANENT_FAILURE, "no");
    assertTrue(second.state.find(after).orElseThrow().record().isFailedOrStuck());

    first.call(new Call.Retry(1, before));
    second.call(new Call.Retry(2, after));
    assertEquals(List.of(before), pair.held());
    first.end(before, Outcome.SUCCESS, "");

    assertEquals(List.of(after), pair.held());
  }

  @Test
  void aSuccessorThatIsGoneOrHasRunWatchesNoLonger() {
    offerBoth();
    String before = first.submit("before", spec());
    String cancelled = second.submit("cancelled", spec().after(before));
    second.submit("any", spec().afterAny(before));

    second.call(new Call.Cancel(1, cancelled));
    first.end(before, Outcome.PERMANENT_FAILURE, "no");
    first.restart();

    assertEquals(0, first.disk.size(Table.WATCHERS));
  }

  // ---- limits

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void theTasksOfBothLedgersTakeTurnsAtOnePermit(int level) {
    pair.level = level;
    offerBoth();
    SpecBuilder limited = spec().limit(first.limit(1, 0));
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      ids.add((i % 3 == 0 ? first : second).submit("t" + i, limited));
      pair.pass(10);
    }

    Set<String> run = new HashSet<>();
    for (String id : ids) {
      assertEquals(1, pair.held().size());
      String held = pair.held().get(0);
      assertTrue(run.add(held) && (level == 1 || held.equals(id)), held + " before " + id);
      (first.id.keeps(held) ? first : second).end(held, Outcome.SUCCESS, "");
    }
    first.restart();
    assertEquals(0, first.disk.size(Table.LIMITS));
    assertEquals(0, first.disk.size(Table.TICKETS));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTenantTakesTurnsWithAFloodWithoutTenantInAnotherLedger(boolean isFloodAtHome) {
    pair.level = 3;
    offerBoth();
    Limit one = first.limit(1, 0);
    submit(isFloodAtHome ? first : second, 30, spec().limit(one));
    pair.pass(1_000);
    List<String> ofTenant =
        submit(isFloodAtHome ? second : first, 5, spec().tenant("b", 1).limit(one));

    StringBuilder order = new StringBuilder();
    for (int i = 0; i < 14; i++) {
      pair.pass(10);
      String held = pair.held().get(0);
      order.append(ofTenant.contains(held) ? 'b' : '-');
      (first.id.keeps(held) ? first : second).end(held, Outcome.SUCCESS, "");
    }
    assertTrue(order.toString().matches("(-{1,2}b{1,2})+-*"), order::toString);
    assertEquals("bbbbb", order.toString().replace("-", ""));
  }

  @Test
  void aRateCountsTheStartsInAnotherLedger() {
    offerBoth();
    SpecBuilder limited = spec().limit(first.limit(1, 500));
    String early = second.submit("early", limited);
    String late = second.submit("late", limited);
    second.end(early, Outcome.SUCCESS, "");

    pair.pass(499);
    assertEquals(List.of(), pair.held());
    pair.pass(1);
    assertEquals(List.of(late), pair.held());
  }

  @Test
  void aTaskAsksForItsPermitOnlyForTheTimeOfItsStart() {
    offerBoth();
    Limit one = first.limit(1, 0);
    String later = second.submit("later", spec().limit(one).notBefore(pair.now + 500));
    String now = second.submit("now", spec().limit(one).retries(1).backoff(Duration.ofSeconds(2)));
    second.end(now, Outcome.FAILURE, "again");

    pair.pass(499);
    assertEquals(List.of(), pair.held());
    pair.pass(1);
    second.end(later, Outcome.SUCCESS, "");
    pair.pass(499);
    assertEquals(List.of(), pair.held());
    pair.pass(1);
    assertEquals(List.of(now), pair.held());
  }

  @Test
  void aCancelWithdrawsTheRequestForAPermit() {
    offerBoth();
    SpecBuilder limited = spec().limit(first.limit(1, 0));
    List<String> ids = submit(second, 3, limited);

    second.call(new Call.Cancel(1, ids.get(1)));
    second.end(ids.get(0), Outcome.SUCCESS, "");

    assertEquals(List.of(ids.get(2)), pair.held());
  }

  @Test
  void aPausedKindTakesNoPermit() {
    offerBoth();
    second.offer(100, "work", "paused");
    first.call(new OperatorCall.SetPaused(1, "paused", true));
    Limit one = first.limit(1, 0);
    String paused = second.submit("paused", spec().kind("paused").limit(one));
    String other = second.submit("other", spec().limit(one));
    second.end(other, Outcome.SUCCESS, "");
    assertEquals(List.of(), pair.held());

    first.call(new OperatorCall.SetPaused(2, "paused", false));

    assertEquals(List.of(paused), pair.held());
  }

  @Test
  void aTaskWithoutAWorkerLeavesThePermitToOthersUntilAWorkerComes() {
    offerBoth();
    Limit one = first.limit(1, 0);
    first.submit("holder", spec().limit(one));
    String idle = second.submit("idle", spec().kind("rare").priority(100).limit(one));
    String other = second.submit("other", spec().limit(one));
    first.end(first.task("holder"), Outcome.SUCCESS, "");
    assertEquals(List.of(other), pair.held());
    second.submit("last", spec().limit(one));

    second.offer(100, "work", "rare");
    assertEquals(List.of(other), pair.held());
    second.end(other, Outcome.SUCCESS, "");

    assertEquals(List.of(idle), pair.held());
  }

  @Test
  void aTaskWhoseWorkerIsBusyGivesItsPermitBackAfterFiveSeconds() {
    first.offer(100, "work");
    second.offer(1, "work");
    String busy = second.submit("busy", spec());
    Limit one = first.limit(1, 0);
    String stuck = second.submit("stuck", spec().limit(one));
    pair.pass(1);
    String other = first.submit("other", spec().limit(one));

    pair.pass(4_998);
    assertEquals(List.of(busy), pair.held());
    pair.pass(1);
    assertEquals(List.of(busy, other), pair.held());

    first.end(other, Outcome.SUCCESS, "");
    second.end(busy, Outcome.SUCCESS, "");
    assertEquals(List.of(stuck), pair.held());
  }

  @Test
  void anOlderTaskHoldsALaterTicketBackOnlyForFiveSeconds() {
    first.offer(1, "work");
    second.offer(100, "work");
    String busy = first.submit("busy", spec());
    Limit one = first.limit(1, 0);
    first.submit("older", spec().limit(one));
    pair.pass(1);
    String later = second.submit("later", spec().limit(one));

    pair.pass(4_999);
    assertEquals(List.of(busy), pair.held());
    pair.pass(1);
    assertEquals(List.of(busy, later), pair.held());
  }
}
