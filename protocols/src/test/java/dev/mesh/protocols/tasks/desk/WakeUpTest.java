package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A host without ticks, which wakes only when the desk says that something is due. */
class WakeUpTest {
  @Test
  void eachSleepEndsInItsOwnMillisecond() {
    for (int seed = 1; seed <= 20; seed++) {
      Random random = new Random(seed);
      ProgramFixture program = new ProgramFixture();
      DeskFixture desk = program.desk;
      SortedMap<Long, String> ends = new TreeMap<>();
      for (int millis : random.ints(2, 500).distinct().limit(12).toArray()) {
        AwardedTask run = program.start("t" + millis);
        program.await(run, "sleep:1", new StepCommand.StartTimer("sleep:1", millis, ""));
        ends.put(desk.now + millis, run.id());
      }
      if (random.nextBoolean()) {
        desk.restart();
      }
      desk.offer(A, ends.size());

      for (Map.Entry<Long, String> end : ends.entrySet()) {
        assertEquals(end.getKey() - desk.now, desk.desk.millisUntilDue(), "seed " + seed);
        desk.passWithoutTick(desk.desk.millisUntilDue() - 1);
        assertEquals(Map.of(), desk.orders, "seed " + seed);
        desk.passWithoutTick(1);
        assertEquals(end.getValue(), desk.award(A).id(), "seed " + seed);
      }
      assertEquals(Long.MAX_VALUE, desk.desk.millisUntilDue());
    }
  }

  @Test
  void aTaskThatOnlyLacksAWorkerWakesNobodyBeforeItsDeadline() {
    DeskFixture desk = new DeskFixture();
    desk.submit("plain");
    assertEquals(Long.MAX_VALUE, desk.desk.millisUntilDue());

    desk.submit("urgent", spec(0, 0, desk.now + 30), "");
    assertEquals(30, desk.desk.millisUntilDue());
    desk.passWithoutTick(30);

    assertEquals(
        List.of(true, false),
        List.of(desk.view("plain").record().isOpen(), desk.view("urgent").record().isOpen()));
    assertTrue(desk.desk.millisUntilDue() > 1_000);
  }

  @Test
  void aLedgerWithVeryManyLinesLeavesItsTimersToTheTicks() {
    DeskFixture desk = new DeskFixture(DeskFixture.settings(100 << 20));
    for (int i = 0; i < 1_000; i++) {
      desk.submit("t" + i, spec().kind("kind" + i).build(), "");
    }
    desk.submit("urgent", spec(0, 0, desk.now + 30), "");

    assertEquals(Long.MAX_VALUE, desk.desk.millisUntilDue());
    desk.pass(100);
    assertFalse(desk.view("urgent").record().isOpen());
  }
}
