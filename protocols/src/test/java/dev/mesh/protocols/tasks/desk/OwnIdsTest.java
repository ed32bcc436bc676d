package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.history.StepCommand.Store.EXACT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OwnIdsTest {
  private static final StepCommand SHIP =
      DeskFixture.child("a", DeskFixture.spec().ownId("ship-7"), 0);

  private final ProgramFixture program = new ProgramFixture();
  private final DeskFixture desk = program.desk;

  @BeforeEach
  void raiseLevel() {
    desk.level = Build.LEVEL_4;
  }

  private static StepCommand store(String name) {
    return new StepCommand.Store(name, Bytes.utf8("1"));
  }

  @Test
  void aChildGetsSignalsAndReturnsItsResult() {
    program.await(program.start("t"), "child:a", EXACT, SHIP, store("send:child:a:go:1"));
    assertEquals(List.of("signal:go=1"), program.entries("ship-7", "signal:"));
    program.report(program.claim("ship-7"), Outcome.SUCCESS, Bytes.utf8("sent"));
    desk.pass(100);
    assertEquals(List.of("child:a=sent"), program.entries("t", "child:"));
  }

  @Test
  void anotherTaskWithTheIdIsLeftAlone() {
    program.await(program.start("first"), "child:a", EXACT, SHIP);
    program.await(
        program.start("t"),
        "child:a",
        EXACT,
        SHIP,
        store("send:child:a:go:1"),
        store("stop:child:a"));
    desk.pass(100);
    assertTrue(
        desk.view("t:a")
            .record()
            .end()
            .orElseThrow()
            .output()
            .asUtf8()
            .contains("already has the id 'ship-7'"));
    program.call(
        new OperatorCall.RepairTask(
            desk.nextCall(), "t", new Repair(Repair.Action.TERMINATE, "", "", "ada", 0)));
    desk.pass(100);
    assertEquals(Phase.CANCELLED, desk.view("t").phase());
    assertEquals(List.of(), program.claim("ship-7").history());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRerunAdvisesToDeleteOnlyItsOwnChildInAnotherLedger(boolean isTaken) {
    LedgerPair pair = new LedgerPair(LedgerBounds.DEFAULT);
    pair.level = Build.LEVEL_5;
    pair.first.offer(10, "work");
    pair.second.offer(10, "work");
    String id = pair.second.task("ship");
    if (isTaken) {
      pair.second.submit("ship", DeskFixture.spec());
    }
    String parent = pair.first.submit("t", DeskFixture.spec());
    StepCommand ship = DeskFixture.child("a", DeskFixture.spec().ownId(id), 0);
    pair.first.end(
        parent, Outcome.SUSPENDED, Wait.forAny(List.of("child:a")).toBytes(), EXACT, ship);
    pair.second.end(id, Outcome.SUCCESS, "sent");
    pair.first.end(parent, Outcome.PERMANENT_FAILURE, "a bug");

    List<String> warnings =
        pair.first.plan(parent, new Repair(Repair.Action.RERUN, "a", "", "ada", 0)).warnings();

    assertEquals(
        !isTaken,
        warnings.stream().anyMatch(it -> it.contains("delete that task")),
        warnings::toString);
  }

  @Test
  void aSubmissionRightBehindTheChildIsRefused() {
    AwardedTask run = program.start("t");
    desk.receive(
        new WorkerCall.Finish(
            desk.nextCall(),
            new WorkerReport.Result(
                "t", run.token(), 0, Outcome.STEP, Bytes.EMPTY, List.of(EXACT, SHIP))));
    Bytes uncommitted = desk.desk.takeEntry().orElseThrow();
    desk.receive(
        new Call.Submit(
            desk.nextCall(),
            "ship-7",
            TaskContent.of(DeskFixture.spec().build(), Bytes.utf8("other")),
            false));
    desk.desk.committed(desk.state.apply(uncommitted, Build.LEVEL_4, List.of()));
    desk.pass(100);
    assertEquals(Bytes.EMPTY, program.claim("ship-7").content().payload());
  }

  @Test
  void onlyItsProxyRetriesAnAttachedChild() {
    program.await(program.start("t"), "signal:go", EXACT, SHIP);
    program.report(program.claim("ship-7"), Outcome.PERMANENT_FAILURE, EXACT, store("pack"));
    desk.pass(100);
    assertTrue(
        program.call(new Call.Retry(desk.nextCall(), "ship-7")).toString().contains("retry 't:a'"));
    desk.retry("t:a");
    program.report(program.claim("ship-7"), Outcome.SUCCESS);
    desk.pass(100);
    assertEquals(List.of("pack=1"), program.entries("ship-7", "pack"));
    assertEquals(Phase.COMPLETED, desk.view("t:a").phase());
  }
}
