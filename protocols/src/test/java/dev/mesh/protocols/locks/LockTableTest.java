package dev.mesh.protocols.locks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.locks.LockAnswer.Outcome;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LockTableTest {
  private LockTable table = new LockTable();

  @BeforeEach
  void openSessions() {
    for (String session : List.of("a", "b", "c")) {
      table.apply(new LockCommand.Open(session, "peer of " + session, 6_000));
    }
  }

  private LockAnswer acquire(String session, long request, Permits permits, boolean waits) {
    return table.apply(new LockCommand.Acquire(session, "lock", request, permits, waits, false, 0));
  }

  private LockAnswer acquire(String session, long request) {
    return acquire(session, request, Permits.EXCLUSIVE, true);
  }

  private void release(String session, long request) {
    table.apply(new LockCommand.Cancel(session, "lock", request));
  }

  /** Returns the sessions whose waiting requests were granted since the last call. */
  private List<String> granted() {
    return table.takeGrants().stream().map(grant -> grant.claim().session()).toList();
  }

  @Test
  void readsNoCommandWithAnUnknownFieldOrFlag() {
    Bytes command = new LockCommand.StopWaiting("a", "lock", 1, true).toBytes();
    Bytes longer = new BinaryWriter(64).append(command).u8(0).done();
    Bytes otherFlag =
        new BinaryWriter(64).append(command.slice(0, command.length() - 1)).u8(2).done();
    assertThrows(MalformedException.class, () -> LockCommand.fromBytes(longer));
    assertThrows(MalformedException.class, () -> LockCommand.fromBytes(otherFlag));
  }

  @Test
  void aRefusalTravelsAsACodeAndIsWordedByItsReader() {
    Bytes sent = LockAnswer.refused(LockRefusal.OTHER_PERMITS, "pool", 2, 3).toBytes();
    assertFalse(sent.asUtf8().contains("permits"));
    assertEquals("lock 'pool' is in use with 2 permits, not 3", LockAnswer.fromBytes(sent).why());
  }

  @Test
  void grantsALockInTheOrderOfTheRequestsWithGrowingTokens() {
    assertEquals(1, acquire("a", 1).token());
    assertEquals(Outcome.WAITING, acquire("b", 1).outcome());
    assertEquals(Outcome.WAITING, acquire("c", 1).outcome());
    release("a", 1);
    assertEquals(List.of("b"), granted());
    assertEquals(2, table.find("b", "lock", 1, false).token());
    release("b", 1);
    assertEquals(List.of("c"), granted());
  }

  @Test
  void aRepeatedRequestHasNoEffect() {
    assertEquals(acquire("a", 1), acquire("a", 1));
    acquire("b", 1);
    acquire("b", 1);
    release("a", 1);
    release("b", 1);
    assertEquals(List.of("b"), granted());
    assertEquals(List.of(), table.locksAfter(""));
  }

  @Test
  void aRequestThatArrivesAgainAfterItsReleaseGetsNothing() {
    acquire("a", 1);
    release("a", 1);
    assertEquals(Outcome.NOT_GRANTED, acquire("a", 1).outcome());
    assertEquals(Outcome.GRANTED, acquire("a", 2).outcome());
  }

  @Test
  void aCopyOfARefusedRequestGetsNothing() {
    acquire("a", 1);
    assertEquals(Outcome.NOT_GRANTED, acquire("b", 1, Permits.EXCLUSIVE, false).outcome());
    assertEquals(Outcome.REFUSED, acquire("c", 1, Permits.oneOf(3), true).outcome());
    release("a", 1);

    acquire("b", 1, Permits.EXCLUSIVE, false);
    acquire("c", 1, Permits.oneOf(3), true);
    assertEquals(List.of(), table.locksAfter(""));
  }

  @Test
  void aStoredLogKeepsTheGrantThatItGaveToACopy() {
    BinaryWriter stored = new BinaryWriter(64).u8(5).text("b").text("lock").i64(1);
    stored.i32(Permits.EXCLUSIVE.wanted()).i32(Permits.EXCLUSIVE.all());
    LockCommand attempt = LockCommand.fromBytes(stored.flag(false).flag(false).i64(0).done());
    acquire("a", 1);
    assertEquals(Outcome.NOT_GRANTED, table.apply(attempt).outcome());
    release("a", 1);

    assertEquals(2, table.apply(attempt).token());
  }

  @Test
  void doesNotWaitIfTheClientDoesNotWantTo() {
    acquire("a", 1);
    assertEquals(Outcome.NOT_GRANTED, acquire("b", 1, Permits.EXCLUSIVE, false).outcome());
    release("a", 1);
    assertEquals(List.of(), granted());
  }

  @Test
  void releasesEverythingOfAnEndedSessionOnce() {
    acquire("a", 1);
    acquire("b", 1);
    acquire("b", 2);
    table.apply(new LockCommand.Close("a"));
    assertEquals(List.of("b"), granted());
    table.apply(new LockCommand.Close("b"));
    assertEquals(List.of(), table.locksAfter(""));
    assertEquals(Outcome.NO_SESSION, acquire("a", 2).outcome());
  }

  @Test
  void aSessionThatWasRenewedDoesNotExpire() {
    table.apply(new LockCommand.Renew("a"));
    table.apply(new LockCommand.Expire("a", 0));
    assertEquals(1, table.session("a").orElseThrow().renewals());
    table.apply(new LockCommand.Expire("a", 1));
    assertTrue(table.session("a").isEmpty());
  }

  @Test
  void aSessionCompetesWithItselfUnlessItsRequestsJoin() {
    long token = acquire("a", 1).token();
    assertEquals(Outcome.WAITING, acquire("a", 2).outcome());
    assertEquals(token, join("a", 3).token());
    table.apply(new LockCommand.Release("a", "lock", token + 1));
    assertEquals(List.of(), granted());
    table.apply(new LockCommand.Release("a", "lock", token));
    assertEquals(List.of("a"), granted());
    table.apply(new LockCommand.Release("a", "lock", 0));
    assertEquals(List.of(), table.locksAfter(""));
  }

  @Test
  void aRequestThatStopsWaitingKeepsALockThatItHasAlready() {
    long token = acquire("a", 1).token();
    acquire("b", 1);
    assertEquals(token, stopWaiting("a", 1).token());
    assertEquals(Outcome.NOT_GRANTED, stopWaiting("b", 1).outcome());
    release("a", 1);
    assertEquals(List.of(), granted());
  }

  private LockAnswer stopWaiting(String session, long request) {
    return table.apply(new LockCommand.StopWaiting(session, "lock", request, false));
  }

  @Test
  void aFailedRequestDoesNotEndTheOneThatHasTakenItsPlace() {
    acquire("a", 1);
    join("b", 1);
    join("b", 2);
    stopWaiting("b", 1);
    release("a", 1);
    assertEquals(List.of("b"), granted());
    long token = table.find("b", "lock", 1, true).token();
    assertEquals(token, join("b", 1).token());
    assertEquals(token, join("b", 3).token());
    table.apply(new LockCommand.Release("b", "lock", token));
    assertEquals(Outcome.NOT_GRANTED, join("b", 2).outcome());
    assertEquals(Outcome.NOT_GRANTED, join("b", 3).outcome());
  }

  private LockAnswer join(String session, long request) {
    return table.apply(
        new LockCommand.Acquire(session, "lock", request, Permits.EXCLUSIVE, true, true, 0));
  }

  @Test
  void readersShareALockAndDoNotOvertakeAWriter() {
    acquire("a", 1, Permits.ONE_READER, true);
    assertEquals(Outcome.GRANTED, acquire("b", 1, Permits.ONE_READER, true).outcome());
    assertEquals(Outcome.WAITING, acquire("c", 1).outcome());
    release("b", 1);
    assertEquals(Outcome.WAITING, acquire("b", 2, Permits.ONE_READER, true).outcome());
    release("a", 1);
    assertEquals(List.of("c"), granted());
    release("c", 1);
    assertEquals(List.of("b"), granted());
  }

  @Test
  void aSemaphoreHasAFixedNumberOfPermitsWhileItIsInUse() {
    Permits two = Permits.oneOf(2);
    acquire("a", 1, two, true);
    acquire("a", 2, two, true);
    assertEquals(Outcome.WAITING, acquire("b", 1, two, true).outcome());
    assertEquals(Outcome.REFUSED, acquire("c", 1, Permits.oneOf(3), true).outcome());
    release("a", 1);
    assertEquals(List.of("b"), granted());
  }

  @Test
  void aSessionThatHasReleasedALockEndsAfterTheLockIsUnused() {
    acquire("a", 1);
    acquire("b", 1);
    release("a", 1);
    release("b", 1);
    table.apply(new LockCommand.Close("a"));
    assertTrue(table.session("a").isEmpty());
  }

  @Test
  void anyCommandsInAnyOrderLeaveNothingBehind() {
    Seeds.run(
        300,
        seed -> {
          SeededRandom draws = new SeededRandom(seed);
          LockTable any = new LockTable();
          long answers = 0;
          for (int i = 0; i < 300; i++) {
            answers = answers * 31 + any.apply(randomCommand(draws)).hashCode();
            any = draws.chance(5) ? LockTable.fromBytes(any.toBytes()) : any;
          }
          for (LockTable.SessionState session : any.sessions()) {
            any.apply(new LockCommand.Close(session.id()));
          }
          assertEquals(List.of(), any.locksAfter(""));
          return answers;
        });
  }

  private static LockCommand randomCommand(SeededRandom draws) {
    String session = draws.pick(List.of("a", "b", "c"));
    String lock = draws.pick(List.of("first", "second"));
    int number = draws.below(20);
    Permits permits = draws.pick(List.of(Permits.EXCLUSIVE, Permits.ONE_READER));
    return switch (draws.below(10)) {
      case 0 -> new LockCommand.Close(session);
      case 1 -> new LockCommand.Renew(session);
      case 2 -> new LockCommand.Expire(session, draws.below(3));
      case 3 -> new LockCommand.Cancel(session, lock, number);
      case 4 -> new LockCommand.Release(session, lock, number);
      case 5 -> new LockCommand.StopWaiting(session, lock, number, draws.chance(50));
      case 6, 7 -> new LockCommand.Open(session, "", 6_000);
      default ->
          new LockCommand.Acquire(
              session, lock, number, permits, draws.chance(50), draws.chance(50), 0);
    };
  }

  @Test
  void aSnapshotHasTheWholeState() {
    acquire("a", 1);
    acquire("b", 1);
    table.apply(new LockCommand.Renew("b"));
    table = LockTable.fromBytes(table.toBytes());
    assertEquals(1, table.session("b").orElseThrow().renewals());
    assertEquals("peer of a", table.locksAfter("").get(0).owners().get("a"));
    release("a", 1);
    assertEquals(List.of("b"), granted());
    assertEquals(2, table.find("b", "lock", 1, false).token());
  }

  @Test
  void openingASessionAgainRenewsIt() {
    LockCommand open = new LockCommand.Open("twice", "", 2_000);
    table.apply(open);
    table.apply(open);
    table.apply(new LockCommand.Expire("twice", 0));
    assertTrue(table.session("twice").isPresent());
  }
}
