package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.history.StepCommand.Store.BEGUN;
import static dev.mesh.protocols.tasks.history.StepCommand.Store.EXACT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.history.CallName;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Seed;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The ledger's part in exact kinds. The simulation checks the other rules of seeds. */
class ExactKindsTest {
  private static final StepCommand CHARGE =
      new StepCommand.Store("charge~7", Bytes.utf8("x".repeat(2_000)), 450);

  private final ProgramFixture program = new ProgramFixture();
  private final DeskFixture desk = program.desk;

  @BeforeEach
  void raiseLevel() {
    desk.level = Build.LEVEL_4;
  }

  @Test
  void aTaskStoresItsSeedOnlyOnceThatChanges() {
    AwardedTask first = program.start("t");
    assertEquals(Optional.empty(), stored("t").storedSeed());

    program.continueAsNew(first, List.of(), EXACT);
    AwardedTask second = program.claim("t");
    assertNotEquals(first.seed(), second.seed());
    assertEquals(second.seed(), stored("t").storedSeed());
    assertEquals(List.of("mesh.exact"), namesIn(second));
  }

  @Test
  void theSeedsOfOpenTasksOutliveARelease() {
    assertEquals(
        "142c6cffc0008fd7b590924b1047d634",
        Seed.ofSubmission("t", 1_000, 7).continued().rerun("t", 2_000).text());
  }

  @Test
  void eachOriginGivesAnotherSeed() {
    Seed seed = Seed.ofSubmission("t", 1_000, 7);
    List<Seed> all =
        List.of(seed, seed.continued(), seed.replaced(), seed.ofChild("a"), seed.ofNextTask("a"));
    assertEquals(all, all.stream().distinct().toList());
  }

  @Test
  void level3NeitherSendsNorStoresASeed() {
    desk.level = Build.LEVEL_3;
    program.continueAsNew(program.start("t"), List.of());

    assertEquals(Optional.empty(), program.claim("t").seed());
    assertEquals(Optional.empty(), stored("t").storedSeed());
  }

  @Test
  void aCancelInTheFirstStepLeadsToAnExactCleanupWithTheSameSeed() {
    AwardedTask run = program.start("t");
    program.cancel("t");
    program.report(run, Outcome.STEP, EXACT);

    AwardedTask cleanup = program.claim("t:cleanup");
    assertEquals(List.of("mesh.exact", "cancel:"), namesIn(cleanup));
    assertEquals(run.seed(), cleanup.seed());
  }

  @Test
  void aLateReportKeepsAnOpenTaskExact() {
    AwardedTask run = program.start("t");
    rerun("");
    program.report(run, Outcome.STEP, EXACT);

    assertEquals(List.of("mesh.exact"), namesIn(program.claim("t")));
  }

  @Test
  void aRerunKeepsTheMarkOnlyFromACall() {
    program.await(program.start("t"), "signal:go", EXACT, CHARGE);
    assertEquals(List.of("charge~7"), rerun("charge~7"));
    AwardedTask second = program.claim("t");
    assertEquals(List.of("mesh.exact"), namesIn(second));

    program.await(second, "signal:go", CHARGE, BEGUN);
    assertEquals(List.of("charge~7"), rerun(""));
    assertEquals(List.of(), namesIn(program.claim("t")));
  }

  @Test
  void anEndedTaskKeepsTheDurationsOfItsSteps() {
    program.report(program.start("t"), Outcome.SUCCESS, EXACT, CHARGE);

    HistoryEntry preview = stored("t").history().find("charge~7").orElseThrow();
    assertEquals(450, preview.tookMillis());
    assertEquals("program", preview.peer());
    Answer.History whole =
        (Answer.History) program.call(new OperatorCall.ReadHistory(desk.nextCall(), "t", 0));
    assertEquals(450, whole.entries().get(1).tookMillis());
  }

  @Test
  void childrenWithLongIdsNestToAnyDepth() {
    StepCommand child = ProgramFixture.child(CallName.of("part", "x".repeat(100)));
    AwardedTask run = program.start("t");
    for (int depth = 0; depth < 12; depth++) {
      program.await(run, child.name(), EXACT, child);
      String id =
          Started.Child.of(stored(run.id()).history().find(child.entry()).orElseThrow()).id();
      assertTrue(id.startsWith("t:part~") && id.length() <= 220, id);
      run = program.claim(id);
    }
  }

  /** Runs the task again, and returns the calls that its plan has named. */
  private List<String> rerun(String from) {
    Repair repair = new Repair(Repair.Action.RERUN, from, "", "ada", 0);
    Answer planned = program.call(new OperatorCall.PlanRepair(desk.nextCall(), "t", repair));
    program.call(new OperatorCall.RepairTask(desk.nextCall(), "t", repair));
    return ((Answer.Planned) planned).plan().again();
  }

  private TaskRecord stored(String id) {
    return TaskRecord.fromBytes(desk.view(id).record().toBytes());
  }

  private static List<String> namesIn(AwardedTask run) {
    return run.history().stream()
        .filter(it -> !it.kind().isNote())
        .map(HistoryEntry::name)
        .toList();
  }
}
