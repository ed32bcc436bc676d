package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.B;
import static dev.mesh.protocols.tasks.desk.DeskFixture.child;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the disk space of children and of results that other tasks get. */
class DiskBoundTest {
  private static final int BOUND = 4 << 20;
  private static final String RESULT = "r".repeat(200_000);

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(BOUND));

  private long openBytes() {
    return desk.state.kinds().total(Counter.OPEN_BYTES);
  }

  /** Starts children of 100 kB until the parent has to wait. */
  private void flood(String parent) {
    desk.offer(A, 1);
    AwardedTask run = desk.start(parent);
    desk.store(
        run,
        IntStream.range(0, 200)
            .mapToObj(i -> child("c" + i, spec().kind("page"), 100_000))
            .toList());
    assertTrue(desk.view(parent).why().orElseThrow().contains("room on the disk"));
  }

  @Test
  void childrenTakeABoundedReserveAndLeaveOtherKindsTheirRoom() {
    flood("schedule:nightly:2026:1");

    assertTrue(openBytes() > BOUND && openBytes() < BOUND * 1.25, () -> openBytes() + " bytes");
    desk.submit("other", spec().kind("echo").build(), "x".repeat(300_000));
    assertInstanceOf(Answer.Taken.class, desk.answers.get(0));
    desk.submit("more", spec().kind("page").build(), "");
    assertEquals(Reason.FULL, ((Answer.Refused) desk.answers.get(0)).reason());
  }

  @Test
  void aStepIsStoredAlthoughAnEarlierChildHasNoRoom() {
    flood("flood");
    AwardedTask run = desk.start("order");

    desk.store(
        run,
        List.of(
            new StepCommand.Store("reserve", Bytes.EMPTY),
            child("receipt", spec().kind("page"), 100_000),
            new StepCommand.Store("taken:signal:go", Bytes.EMPTY),
            new StepCommand.Store("charge", Bytes.EMPTY)));

    assertEquals(
        List.of("reserve", "charge"),
        desk.state.openTask("order").orElseThrow().history().entries().stream()
            .map(HistoryEntry::name)
            .toList());
  }

  @Test
  void beyondTheReserveEachGenerationGetsOneChildAtATime() {
    DeskFixture small = new DeskFixture();
    List<StepCommand> two = List.of(child("a", spec(), 100_000), child("b", spec(), 100_000));
    small.offer(A, 1);
    small.store(small.start("p"), two);
    AwardedTask first = small.award(A);
    assertFalse(small.state.isKnown("p:b"));

    small.store(first, List.of(child("x", spec().kind("leaf"), 100_000)));
    assertTrue(small.state.isKnown("p:a:x"));
    small.end(A, first, Outcome.SUCCESS, "");
    small.pass(1_000);
    small.store(small.award(A), two);

    assertTrue(small.state.isKnown("p:b"));
  }

  @Test
  void successorsShareOneCopyOfAResult() {
    desk.offer(A, 1);
    AwardedTask first = desk.start("first");
    IntStream.range(0, 100)
        .forEach(i -> desk.submit("early" + i, spec().kind("next").after("first").build(), ""));
    desk.end(A, first, Outcome.SUCCESS, RESULT);
    IntStream.range(0, 100)
        .forEach(i -> desk.submit("late" + i, spec().kind("next").after("first").build(), ""));
    desk.pass(3 * DeskFixture.SETTINGS.retentionMillis());
    desk.restart();
    assertTrue(openBytes() > RESULT.length() && openBytes() < 2L * RESULT.length());

    desk.offer(B, 1, "next");
    for (int i = 0; i < 200; i++) {
      AwardedTask run = desk.award(B);
      assertEquals(RESULT, desk.history(run).find("after:first").orElseThrow().result().asUtf8());
      desk.end(B, run, i == 7 ? Outcome.FAILURE : Outcome.SUCCESS, "");
    }

    desk.restart();
    assertEquals(0, openBytes() + desk.disk.size(Table.SHARED) + desk.disk.size(Table.SHARERS));
    desk.offer(B, 1, "next");
    desk.retry("early7");
    assertEquals(
        RESULT, desk.history(desk.award(B)).find("after:first").orElseThrow().result().asUtf8());
  }

  @Test
  void resultsBeyondTheBoundAreRefusedForTheirKindAlone() {
    IntStream.range(0, 50).forEach(i -> desk.submit("t" + i));
    IntStream.range(0, 50)
        .forEach(i -> desk.submit("u" + i, spec().kind("next").after("t" + i).build(), ""));
    desk.submit("other", spec().kind("other").after("t49").build(), "");
    desk.offer(A, 50);

    for (AwardedTask run : desk.orders.get(A.peer()).awards()) {
      desk.end(A, run, Outcome.SUCCESS, RESULT);
    }

    assertTrue(openBytes() > BOUND && openBytes() < BOUND * 1.6, () -> openBytes() + " bytes");
    History last = desk.state.openTask("u49").orElseThrow().history();
    assertTrue(last.find("ended:after:t49").orElseThrow().result().asUtf8().contains("no room"));
    desk.offer(B, 1, "other");
    assertTrue(desk.history(desk.award(B)).has("after:t49"));
  }
}
