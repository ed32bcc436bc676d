package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.B;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.activity.KindWorker;
import dev.mesh.protocols.tasks.activity.Minute;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.TaskCodec;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the last hour and the workers of a kind. The clock starts 40 seconds into a minute. */
class ActivityTest {
  private final DeskFixture desk = new DeskFixture();

  /** Asks for the activity, and passes the answer through its binary form. */
  private static KindActivity activity(DeskFixture desk) {
    desk.call(new ListCall.GetActivity(desk.nextCall(), List.of("work")));
    BinaryWriter out = new BinaryWriter(256);
    TaskCodec.write(desk.answers.get(0), 2, out);
    return ((Answer.Activity) TaskCodec.readAnswer(new BinaryReader(out.done()))).kinds().get(0);
  }

  private static void claim(DeskFixture desk, String program, long waitMillis) {
    long number = desk.nextCall();
    WorkerId worker = new WorkerId(new PeerId(program), number, Optional.of("session"));
    WorkerCall.Wanted wanted = new WorkerCall.Wanted(Set.of("work"), Set.of(), Optional.empty(), 1);
    desk.call(new WorkerCall.Claim(number, worker, wanted, waitMillis, false, false));
  }

  private static void run(DeskFixture desk, String id, long millis, Outcome outcome) {
    desk.submit(id, DeskFixture.spec().retries(0).build(), "");
    claim(desk, "script", 0);
    AwardedTask award = desk.claimed().get(0);
    desk.pass(millis);
    desk.call(
        new WorkerCall.Finish(
            desk.nextCall(), new Result(id, award.token(), 0, outcome, Bytes.EMPTY)));
  }

  private static Minute current(KindActivity activity) {
    return activity.hour().get(59);
  }

  @Test
  void countsEndsAndRunTimesFromTheFirstSecond() {
    run(desk, "t1", 100, Outcome.SUCCESS);
    run(desk, "t2", 300, Outcome.SUCCESS);
    run(desk, "t3", 200, Outcome.FAILURE);
    desk.submit("t4");
    desk.submit("t5");
    desk.call(new Call.Cancel(desk.nextCall(), "t5"));

    assertEquals(new Minute(desk.now / 60_000, 1, 2, 1, 3, 600, 300), current(activity(desk)));
    assertEquals(2, activity(desk).completedPerMinute());
  }

  @Test
  void keepsTheRateWhenTheFirstMinuteSpansTwoMinutesOfTheClock() {
    run(desk, "t1", 100, Outcome.SUCCESS);
    desk.submit("t2");
    desk.pass(50_000);
    assertEquals(1, activity(desk).completedPerMinute());
    desk.pass(40_000);
    assertEquals(0, activity(desk).completedPerMinute());
  }

  @Test
  void showsTheOpenTasksOfEachMinuteAfterARestart() {
    run(desk, "t1", 100, Outcome.FAILURE);
    desk.submit("t2");
    desk.pass(120_000);
    desk.retry("t1");
    KindActivity before = activity(desk);
    desk.restart();

    assertEquals(List.of(0L, 1L, 1L, 2L), before.openByMinute().subList(56, 60));
    assertEquals(before, activity(desk));
  }

  @Test
  void keepsOnlyAnHour() {
    desk.submit("waits");
    for (int i = 0; i < 70; i++) {
      desk.pass(60_000);
      desk.submit("t" + i);
      desk.call(new Call.Cancel(desk.nextCall(), "t" + i));
    }
    assertEquals(60, activity(desk).minutes().size());
    assertEquals(Set.of(1L), Set.copyOf(activity(desk).openByMinute()));
  }

  @Test
  void movesTheMinutesWithAClockThatIsCorrected() {
    run(desk, "t1", 100, Outcome.SUCCESS);
    desk.jump(-7_200_000);
    assertEquals(1, current(activity(desk)).completed());
  }

  @Test
  void listsPeersThatBidAndProgramsThatHoldOrWait() {
    desk.submit("t1");
    claim(desk, "busy", 0);
    desk.offer(A, 1);
    desk.offer(B, 1, "other");
    desk.submit("t2");
    claim(desk, "idle", 30_000);

    assertEquals(
        List.of(
            new KindWorker("a", false, 1),
            new KindWorker("busy", true, 1),
            new KindWorker("idle", true, 0)),
        activity(desk).workers());
  }

  @Test
  void forgetsAProgramAMinuteAfterItsLastClaim() {
    claim(desk, "script", 0);
    desk.pass(59_000);
    assertEquals(List.of(new KindWorker("script", true, 0)), activity(desk).workers());
    desk.pass(2_000);
    assertEquals(List.of(), activity(desk).workers());
  }

  @Test
  void keepsOneWorkerMoreThanIsShown() {
    IntStream.range(0, 40).forEach(i -> claim(desk, "w" + i, 0));
    assertEquals(KindWorker.MAX_SHOWN + 1, activity(desk).workers().size());
  }

  @Test
  void addsUpLedgers() {
    DeskFixture other = new DeskFixture();
    run(desk, "t1", 100, Outcome.SUCCESS);
    run(other, "t2", 500, Outcome.SUCCESS);
    for (DeskFixture ledger : List.of(desk, other)) {
      ledger.submit("held");
      claim(ledger, "script", 0);
    }
    KindActivity sum = activity(desk).plus(activity(other));

    assertEquals(new Minute(desk.now / 60_000, 2, 2, 0, 2, 600, 500), current(sum));
    assertEquals(List.of(0L, 2L), sum.openByMinute().subList(58, 60));
    assertEquals(List.of(new KindWorker("script", true, 2)), sum.workers());
  }
}
