package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.KindRetention.Source;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.Repair.Action;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * The rules for values, retentions and repairs that {@code TaskSimulationTest} cannot see, or
 * rarely meets.
 */
class AttachmentsTest {
  private static final Bytes CONTENT = Bytes.utf8("a large value");
  private static final LargeValue VALUE = LargeValue.of(CONTENT);

  private final ProgramFixture program = new ProgramFixture();
  private final DeskFixture desk = program.desk;

  private static void assertRefused(Reason reason, Answer answer) {
    assertEquals(reason, assertInstanceOf(Answer.Refused.class, answer).reason());
  }

  private Answer put(LargeValue.Piece piece) {
    return program.call(new ContentCall.PutPiece(desk.nextCall(), "t", "work", piece));
  }

  private Answer submitLarge() {
    return program.call(
        new Call.Submit(
            desk.nextCall(), "t", TaskContent.of(spec().build(), VALUE.reference()), false));
  }

  private Answer repair(String id, Action action, String entry, long check) {
    return program.call(
        new OperatorCall.RepairTask(
            desk.nextCall(), id, new Repair(action, entry, "", "ada", check)));
  }

  private RepairPlan plan(String id, Action action, String entry) {
    return ((Answer.Planned)
            program.call(
                new OperatorCall.PlanRepair(
                    desk.nextCall(), id, new Repair(action, entry, "", "ada", 0))))
        .plan();
  }

  private ContentCall.Signal request(String id) {
    return new ContentCall.Signal(desk.nextCall(), "t", "ask", Optional.of(id), Bytes.EMPTY);
  }

  private Answer retain(String kind, long millis) {
    return program.call(
        new OperatorCall.SetRetention(
            desk.nextCall(), new KindRetention(kind, Source.OPERATOR, millis)));
  }

  @Test
  void refusesPiecesThatDoNotFitAndAReferenceToThem() {
    assertRefused(Reason.INVALID, put(new LargeValue.Piece(VALUE, 1, CONTENT)));
    assertRefused(Reason.INVALID, put(new LargeValue.Piece(VALUE, 0, Bytes.EMPTY)));
    assertRefused(
        Reason.INVALID,
        put(
            new LargeValue(VALUE.sha256(), (16 << 20) + 1)
                .piece(Bytes.wrap(new byte[256 * 1024]), 0)));
    assertRefused(Reason.INVALID, submitLarge());
  }

  /** Sends eight pieces at once, and returns how many of them the first commit stores. */
  private int piecesInOneCommit(String name) {
    for (int i = 0; i < 8; i++) {
      Bytes content = Bytes.utf8(name + i);
      LargeValue.Piece piece = LargeValue.of(content).piece(content, 0);
      desk.receive(new ContentCall.PutPiece(desk.nextCall(), "t", "work", piece));
    }
    desk.entriesPerTurn = 1;
    desk.turn();
    int first = desk.answers.size();
    desk.entriesPerTurn = Integer.MAX_VALUE;
    desk.turn();
    assertEquals(8, first + desk.answers.size(), "the others follow without a pause");
    return first;
  }

  @Test
  void piecesGiveWayOnlyToTasksWithoutLargeValues() {
    put(VALUE.piece(CONTENT, 0));
    submitLarge();
    program.report(program.claim("t"), Outcome.SUCCESS);
    assertEquals(4, piecesInOneCommit("a"));

    program.report(program.start("small"), Outcome.SUCCESS);
    assertEquals(1, piecesInOneCommit("b"));

    desk.pass(100);
    assertEquals(4, piecesInOneCommit("c"));
  }

  @Test
  void anUploadWaitsTenMinutesForItsTask() {
    put(VALUE.piece(CONTENT, 0));
    desk.pass(599_999);
    assertEquals(new Answer.Value(0, CONTENT), program.call(new ContentCall.GetPiece(0, VALUE, 0)));
    desk.pass(1);
    assertRefused(Reason.GONE, program.call(new ContentCall.GetPiece(0, VALUE, 0)));
  }

  @Test
  void refusesAReferenceWhileItsValueIsBeingDeleted() {
    put(VALUE.piece(CONTENT, 0));
    desk.entriesPerTurn = 0;
    desk.pass(600_000);
    assertRefused(Reason.INVALID, submitLarge());
  }

  @Test
  void aHistoryHasAtMost256MiBOfLargeValues() {
    Bytes content = Bytes.wrap(new byte[1 << 20]);
    LargeValue value = LargeValue.of(content);
    AwardedTask run = program.start("t");
    IntStream.range(0, 4).forEach(it -> put(value.piece(content, it)));
    put(VALUE.piece(CONTENT, 0));
    StepCommand[] steps =
        IntStream.range(0, 256)
            .mapToObj(it -> new StepCommand.Store("s" + it, value.reference()))
            .toArray(StepCommand[]::new);
    assertInstanceOf(Answer.Taken.class, program.report(run, Outcome.STEP, steps));

    program.report(run, Outcome.STEP, new StepCommand.Store("more", VALUE.reference()));

    assertEquals(Phase.FAILED, desk.view("t").phase());
  }

  @Test
  void aRetentionHasBounds() {
    assertRefused(Reason.INVALID, retain("work", 999));
    assertRefused(Reason.INVALID, retain("work", 3_650 * 86_400_000L + 1));
    assertInstanceOf(Answer.Taken.class, retain("work", 1_000));
    assertInstanceOf(Answer.Taken.class, retain("work", 3_650 * 86_400_000L));
  }

  @Test
  void anUncommittedEndDoesNotGoWithAnOldPage() {
    program.report(program.start("old"), Outcome.SUCCESS);
    desk.submit("t");
    desk.receive(new Call.Cancel(desk.nextCall(), "t"));
    desk.pass(200_000);
    assertEquals(Phase.CANCELLED, desk.view("t").phase());
  }

  @Test
  void aSignalReachesATaskThatTheSameEntrySubmits() {
    desk.receive(request("r1"));
    desk.submit("t");
    assertTrue(desk.history(program.claim("t")).has("signal:ask"));
  }

  @Test
  void aRerunCancelsOnlyTheChildrenBehindItsCut() {
    program.await(
        program.start("t"),
        "child:late",
        ProgramFixture.child("early"),
        ProgramFixture.store("cut"),
        ProgramFixture.child("late"));
    RepairPlan plan = plan("t", Action.RERUN, "cut");
    assertEquals(List.of("t:late"), plan.cancels());
    assertEquals(Phase.QUEUED, desk.view("t:late").phase());

    repair("t", Action.RERUN, "cut", plan.check());

    assertEquals(Phase.CANCELLED, desk.view("t:late").phase());
    program.report(program.claim("t:early"), Outcome.SUCCESS);
    assertTrue(desk.history(program.claim("t")).has("child:early"));
  }

  @Test
  void onePreviewDropsOnlyOneSignal() {
    desk.submit("t");
    program.call(request("r1"));
    program.call(request("r2"));
    long check = plan("t", Action.DROP_SIGNAL, "ask").check();
    assertInstanceOf(Answer.Taken.class, repair("t", Action.DROP_SIGNAL, "ask", check));
    assertRefused(Reason.CONFLICT, repair("t", Action.DROP_SIGNAL, "ask", check));
  }

  @Test
  void aDeletedIdIsFreeAfterARestart() {
    program.report(program.start("t"), Outcome.SUCCESS);
    desk.pass(10_000);
    repair("t", Action.DELETE, "", 0);
    desk.restart();
    desk.submit("t");
    assertEquals(Phase.QUEUED, desk.view("t").phase());
  }

  @Test
  void aTaskThatHasPassedItsKeyOnDoesNotRunAgain() {
    desk.submit("k~t", spec().key("k").build(), "");
    program.report(program.claim("k~t"), Outcome.SUCCESS, ProgramFixture.store("step"));
    assertRefused(Reason.CONFLICT, repair("k~t", Action.RERUN, "step", 0));
    assertRefused(Reason.CONFLICT, repair("k~t", Action.COPY, "step", 0));
  }

  @Test
  void noProgramClaimsAVote() {
    desk.submit("early", spec().kind("mesh.vote").build(), "");
    assertEquals(Optional.empty(), program.tryClaim("early"));
    long number = desk.nextCall();
    WorkerCall.Wanted wanted =
        new WorkerCall.Wanted(Set.of("mesh.vote", "work"), Set.of(), Optional.empty(), 5);
    desk.call(
        new WorkerCall.Claim(
            number,
            new WorkerId(new PeerId("program"), number, Optional.of("s")),
            wanted,
            10_000,
            false,
            false));
    desk.submit("late", spec().kind("mesh.vote").build(), "");
    desk.submit("t");
    assertEquals(List.of("t"), desk.claimed().stream().map(AwardedTask::id).toList());
  }
}
