package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The time to live of a key that several kinds use. */
class StateLifetimesTest {
  private static final WorkerId WORKER = DeskFixture.A;

  /** The worker declares the first kind exact, and the histories of the second say so. */
  private static final List<String> KINDS = List.of("declared", "marked", "plain", "other");

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1L << 40));
  private int tasks;

  /** Runs a task, and returns whether it has got a warning. */
  private boolean run(String kind, long ttlMillis, boolean writes) {
    String id = "k~" + tasks++;
    Serial serial =
        new Serial("k", Serial.Mode.QUEUE, ttlMillis, Serial.DEFAULT_WAIT_MILLIS, Optional.empty());
    desk.offer(WORKER, 1, kind);
    desk.submit(id, DeskFixture.spec().kind(kind).key(serial).build(), "");
    List<StepCommand> commands = new ArrayList<>();
    if (kind.equals("marked")) {
      commands.add(StepCommand.Store.EXACT);
    }
    if (writes) {
      commands.add(new StepCommand.Store(EntryKind.NEXT_KEY_STATE.entry(), Bytes.utf8(id)));
    }
    desk.end(
        WORKER,
        desk.award(WORKER),
        Outcome.SUCCESS,
        Bytes.EMPTY,
        commands.toArray(StepCommand[]::new));
    return desk.view(id).record().history().has(EntryKind.WARNINGS);
  }

  private boolean hasStateLater() {
    desk.pass(5_000);
    return !desk.state.keys().state("k").isEmpty();
  }

  @Test
  void anExactKindSparesAStateFromLevel3() {
    desk.level = Build.LEVEL_3;
    run("plain", 0, true);
    desk.level = Build.LEVEL_4;
    run("marked", 1_000, false);
    assertTrue(hasStateLater());
  }

  @Test
  void anExactKindEndsOnlyItsOwnStateAndAnotherKindGetsAWarning() {
    desk.level = Build.LEVEL_4;
    desk.call(new OperatorCall.DeclareExact(desk.nextCall(), "declared"));
    Random random = new Random(1);
    String writer = "";
    List<String> covered = List.of();
    for (int step = 0; step < 400; step++) {
      String kind = KINDS.get(random.nextInt(KINDS.size()));
      boolean isExact = KINDS.indexOf(kind) < 2;
      boolean hasTtl = random.nextBoolean();
      boolean writes = random.nextBoolean();
      writer = writes ? kind : writer;
      boolean harms =
          hasTtl && !isExact && covered.isEmpty() && !List.of("", kind).contains(writer);
      assertEquals(harms, run(kind, hasTtl ? 1_000 : 0, writes), "the warning of step " + step);
      if (hasTtl && (!isExact || writer.equals(kind))) {
        covered = isExact ? List.of(kind) : KINDS;
      }
      covered = covered.contains(writer) ? covered : List.of();
      if (random.nextInt(20) == 0) {
        desk.restart();
      } else if (random.nextInt(3) == 0) {
        writer = covered.isEmpty() ? writer : "";
        covered = List.of();
        assertEquals(!writer.isEmpty(), hasStateLater(), "the state after step " + step);
      }
    }
  }
}
