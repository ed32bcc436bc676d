package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static dev.mesh.protocols.tasks.desk.ProgramFixture.STEP;
import static dev.mesh.protocols.tasks.desk.ProgramFixture.child;
import static dev.mesh.protocols.tasks.desk.ProgramFixture.store;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The marks that the ledger adds to histories, and its checks of the names that workers send. */
class MarksTest {
  private final ProgramFixture program = new ProgramFixture();
  private final DeskFixture desk = program.desk;

  @Test
  void aResultThatDoesNotFitIsMarkedAsCompleted() {
    AwardedTask parent = program.start("p");
    for (int i = 0; i < 17; i++) {
      program.report(parent, Outcome.STEP, child("c" + i));
    }
    program.await(parent, "signal:go");
    for (int i = 0; i < 17; i++) {
      program.report(program.claim("p:c" + i), Outcome.SUCCESS, Bytes.wrap(new byte[250_000]));
    }
    List<String> names =
        desk.view("p").record().history().entries().stream().map(HistoryEntry::name).toList();
    assertEquals(
        List.of("child:c14", "child:c15", "unkept:child:c16", "ended:child:c16"),
        names.subList(names.size() - 4, names.size()));
  }

  @Test
  void onlyTheLatestRetryOfFailedStepsIsMarked() {
    program.report(program.start("t"), Outcome.FAILURE, STEP);
    desk.retry("t");
    assertEquals(List.of(), program.entries("t", "retried:"));

    for (int i = 1; i <= 2; i++) {
      program.report(program.claim("t"), Outcome.FAILURE, store("unseen:call:" + i));
      desk.retry("t");
    }
    assertEquals(
        List.of("charge=", "unseen:call:1=", "unseen:call:2=", "retried:="),
        program.entries("t", ""));
  }

  @Test
  void aChildKnowsWhetherItsParentHasGoneOn() {
    AwardedTask parent = program.start("p");
    program.report(parent, Outcome.STEP, child("a"), child("b"));
    program.report(program.claim("p:a"), Outcome.FAILURE);
    program.report(program.claim("p:b"), Outcome.FAILURE);

    program.report(parent, Outcome.STEP, store("failed:child:b"));
    program.report(parent, Outcome.STEP, new StepCommand.Store("note:undo", Bytes.utf8("child:b")));
    program.continueAsNew(parent, List.of(), store("failed:child:a"));
    assertEquals(List.of("handled:=p"), program.entries("p:a", ""));
    assertEquals(List.of(), program.entries("p:b", ""));

    program.cancel("p");
    assertEquals(List.of("handled:=p"), program.entries("p:b", ""));
  }

  @Test
  void aChildWaitsForTheSiblingOfItsOwnRound() {
    program.continueAsNew(program.start("p"), List.of(), child("extract"));
    program.report(program.claim("p:extract"), Outcome.SUCCESS, Bytes.utf8("old"));

    StepCommand load = DeskFixture.child("load", spec().after("p:extract"), 0);
    program.await(program.claim("p"), "child:load", child("extract"), load);
    assertEquals(Optional.empty(), program.tryClaim("p:load"));
    String sibling = desk.view("p:load").record().content().readSpec().after().tasks().get(0);
    program.report(program.claim(sibling), Outcome.SUCCESS, Bytes.utf8("new"));
    assertEquals(List.of("after:p:extract=new"), program.entries("p:load", "after:"));
  }

  @Test
  void anEndedTaskCountsTheSignalsThatItHasNotTaken() {
    AwardedTask run = program.start("t");
    List.of("a", "b", "c").forEach(it -> program.signal("t", "add", it));
    for (int i = 0; i < 22; i++) {
      program.signal("t", "other" + i, "a");
    }
    program.report(run, Outcome.FAILURE, store("taken:signal:add"));
    List<String> untaken = program.entries("t", "untaken:");
    assertEquals(21, untaken.size());
    assertEquals(List.of("untaken:add=2", "untaken:=3"), List.of(untaken.get(0), untaken.get(20)));

    desk.retry("t");
    assertEquals(List.of(), program.entries("t", "untaken:"));
    program.report(program.claim("t"), Outcome.SUCCESS, store("taken:signal:add:2"));
    assertEquals(List.of("untaken:add=1"), program.entries("t", "untaken:add"));
  }

  @Test
  void refusesNamesThatWouldLoseSignalsOrHangTheTask() {
    AwardedTask run = program.start("t");
    List.of("a", "b", "c").forEach(it -> program.signal("t", "add", it));
    for (Answer answer :
        List.of(
            program.continueAsNew(run, List.of("signal:add:4")),
            program.await(run, "timer:late"),
            program.await(run, "child:ship", child("other")))) {
      assertEquals(Answer.Reason.INVALID, ((Answer.Refused) answer).reason());
    }

    program.continueAsNew(run, List.of("signal:add", "signal:add:2", "signal:none"));
    assertEquals(List.of("signal:add=c"), program.entries("t", "signal:"));
  }
}
