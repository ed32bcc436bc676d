package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.B;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Limit;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a leader whose wall clock jumps. */
class LedgerClockTest {
  private static final long HOUR = 3_600_000;

  private final DeskFixture desk = new DeskFixture();

  private AwardedTask start() {
    desk.offer(A, 1);
    desk.submit("t", spec(0, 3, Long.MAX_VALUE), "");
    return desk.award(A);
  }

  @ParameterizedTest
  @ValueSource(longs = {HOUR, -HOUR})
  void aSleepLastsItsTimeWhateverTheWallClockDoes(long error) {
    AwardedTask award = start();
    desk.jump(error);
    desk.end(A, award, Outcome.SUSPENDED, Wait.forTime("sleep:1", 10_000).toBytes());
    desk.pass(4_000);
    desk.jump(-error);
    desk.restart();
    desk.offer(A, 1);

    assertEquals(
        Optional.of("its handler sleeps until " + Instant.ofEpochMilli(desk.now + 6_000)),
        desk.view("t").why());
    desk.pass(5_999);
    assertEquals(List.of(), desk.state.heldTasks());
    desk.pass(1);
    assertEquals(2, desk.award(A).attempt());
  }

  @Test
  void aNewLeaderWaitsAtMostTheWholeBackOffAfterAnEntryFromTheFuture() {
    desk.now += HOUR;
    desk.changeLeader();
    desk.end(A, start(), Outcome.FAILURE, "once");
    desk.now -= HOUR;
    desk.restart();
    desk.offer(A, 1);

    desk.pass(DeskFixture.SETTINGS.minBackoffMillis());

    assertEquals(2, desk.award(A).attempt());
  }

  @Test
  void startTimesAndDeadlinesFollowTheCorrectedClock() {
    desk.jump(HOUR);
    desk.submit("meanwhile");
    desk.jump(-HOUR);
    desk.submit("later", spec().kind("other").notBefore(desk.now + 1_000).build(), "");
    desk.submit("soon", spec().deadline(desk.now + 2_000).build(), "");
    desk.offer(A, 1, "other");

    assertEquals(List.of(), desk.state.heldTasks());
    desk.pass(1_000);
    assertEquals("later", desk.award(A).id());
    assertEquals(Phase.QUEUED, desk.view("soon").phase());
    desk.pass(1_000);
    assertEquals(Phase.EXPIRED, desk.view("soon").phase());
  }

  @Test
  void aJumpAheadDropsNothingAndFreesNoPermit() {
    Limit rate = new Limit("api", 1, 10_000);
    desk.offer(A, 1);
    desk.submit("a", 0, 0, rate);
    desk.end(A, desk.award(A), Outcome.SUCCESS, "");
    desk.submit("b", 0, 0, rate);

    desk.jump(HOUR);

    assertEquals(Phase.COMPLETED, desk.view("a").phase());
    assertEquals(Phase.QUEUED, desk.view("b").phase());
  }

  @Test
  void aLostPeerIsNoticedAfterAJumpBack() {
    start();
    desk.offer(B, 1);
    desk.die(A);
    desk.jump(-HOUR);

    List.of(1_000, 2_000, 100).forEach(desk::pass);

    assertEquals(B, desk.view("t").record().award().orElseThrow().worker());
  }

  @Test
  void aStartTimeThatAJumpHasPassedHidesNoBackoff() {
    DeskFixture jumping = new DeskFixture();
    jumping.level = Build.LEVEL_3;
    jumping.offer(DeskFixture.A, 1);
    jumping.submit(
        "t", DeskFixture.spec().retries(1).notBefore(jumping.now + 3_600_000).build(), "");
    jumping.jump(3_600_000);

    jumping.end(DeskFixture.A, jumping.award(DeskFixture.A), Outcome.FAILURE, "down");

    assertFalse(jumping.view("t").record().isHeld(), "the retry has no pause");
    jumping.pass(100);
    assertEquals(2, jumping.award(DeskFixture.A).attempt());
  }
}
