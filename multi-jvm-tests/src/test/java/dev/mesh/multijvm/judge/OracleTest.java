package dev.mesh.multijvm.judge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.multijvm.judge.oracle.Oracle;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Json;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.stages.Kits;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Run;
import dev.mesh.multijvm.judge.world.Stage;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/** Forges the log of a right play, to see that the oracle notices each sort of wrong one. */
class OracleTest {
  private static final String PROGRAM =
      """
      {"during": ["signal", "signal"], "body": [
        {"call": "step", "name": "n1", "undo": [{"call": "step", "name": "n2", "releases": true}]},
        {"call": "unwind", "name": "n3"},
        {"call": "signal", "name": "n4", "on": "a", "ticks": 2},
        {"call": "listen", "name": "n5", "on": "a", "answer": "reply", "body": [
          {"call": "step", "name": "n6", "guard": "at_most_once"}]},
        {"call": "sleep", "name": "n7"}]}
      """;

  @Test
  void noticesWrongBooks() {
    assertNotices("a step is not undone", (log, run) -> log.effects.remove(1));
    assertNotices("a step that stands has no effect", (log, run) -> log.effects.remove(2));
    assertNotices("an effect happens twice", (log, run) -> log.effects.add(log.effects.get(2)));
    assertNotices("a step that stands is undone", (log, run) -> run.entries.remove("n0/n3"));
    assertNotices("a step starts more than once", (log, run) -> log.orders.add(log.orders.get(2)));
  }

  @Test
  void noticesWrongDrops() {
    String program =
        """
        {"body": [
          {"call": "step", "name": "n1", "undo": [{"call": "step", "name": "n2", "releases": true}]},
          {"call": "step", "name": "n3", "undo": [{"call": "step", "name": "n4", "releases": true}]},
          {"call": "drop_undos", "name": "n5", "handle": 1},
          {"call": "throw", "name": "n6"}]}
        """;
    assertNotices(program, "a dropped undo runs", (log, run) -> tell(run, "n0/n5", "all"));
    assertNotices(program, "a step is not undone", (log, run) -> tell(run, "n0/n5", "none"));
  }

  @Test
  void excusesAnEarlyUndoOnlyWithoutAGraceOrWithItsWarning() {
    String program =
        """
        {%s "body": [{"call": "step", "name": "n1", "during": ["cancel"], "holds": 4, "undo": [
          {"call": "step", "name": "n2", "releases": true}]}]}
        """;
    String sign = "an undo overtakes an interrupted request";
    assertNotices(program.formatted(""), sign, (log, run) -> log.program.json().put("grace", true));
    String withGrace = program.formatted("\"grace\": true,");
    Stage.View silent = new Stage.View("jr", "cancelled", false, false, "", "", "", List.of(), 0);
    assertNotices(withGrace, sign, (log, run) -> log.views.put(run.task, silent));
    assertNotices(
        withGrace, "a warning has no cause", (log, run) -> log.program.json().remove("grace"));
  }

  @Test
  void noticesWrongMail() {
    assertNotices("a signal is lost", (log, run) -> run.heard.remove(0));
    assertNotices("a listener misses a signal", (log, run) -> run.heard.remove(1));
    assertNotices("a signal is heard twice", (log, run) -> run.heard.add(run.heard.get(0)));
    assertNotices("signals change places", (log, run) -> Collections.reverse(log.letters));
    assertNotices("a caller gets a wrong reply", (log, run) -> run.answers.put("s2", "rejected"));
    assertNotices("a wait times out past its signal", (log, run) -> tell(run, "n0/n4", "timeout"));
  }

  @Test
  void noticesWrongOutcomes() {
    assertNotices("a replay differs", (log, run) -> tell(run, "n0/n4", "s2"));
    assertNotices("a result is wrong", (log, run) -> tell(run, "n0/n6", "n0/n1"));
    assertNotices("a call throws without a cause", (log, run) -> tell(run, "n0/n7", "!?a bug"));
  }

  @Test
  void noticesWrongDecisions() {
    String program =
        """
        {"policy": "workflow", "body": [{"call": "step", "name": "n1", "fails": "outage"%s}]}
        """;
    assertNotices(
        program.formatted(", \"retries\": 2"),
        "a task fails without a decision",
        (log, run) -> log.node("n1").json().remove("retries"));
    assertNotices(
        program.formatted(""),
        "a task waits despite a decision",
        (log, run) -> log.node("n1").json().put("retries", 2));
  }

  @Test
  void noticesWrongJobs() {
    String program =
        """
        {"policy": "workflow", "body": [{"call": "child", "name": "n1", "policy": "%s", "fails": "outage"}]}
        """;
    assertNotices(
        program.formatted("job"),
        "a task waits for a fix unasked",
        (log, run) -> log.node("n1").json().put("detached", true));
    assertNotices(
        program.formatted("counted_job"),
        "a job miscounts its tries",
        (log, run) -> log.node("n1").json().put("retries", 2));
  }

  private static void tell(Run run, String address, String outcome) {
    run.told.compute(address, (at, it) -> new Run.Told(it.time(), at, it.node(), outcome));
  }

  private static void assertNotices(String sign, BiConsumer<Log, Run> forgery) {
    assertNotices(PROGRAM, sign, forgery);
  }

  private static void assertNotices(String program, String sign, BiConsumer<Log, Run> forgery) {
    try (Kits kits = new Kits()) {
      Log log = kits.play(Node.root(Json.read(program)), Dialect.JAVA);
      assertEquals(List.of(), log.breaches());
      forgery.accept(log, log.lastRuns().get(0));
      Oracle.judge(log);
      assertTrue(log.breaches().stream().anyMatch(it -> it.sign().equals(sign)), sign);
    }
  }
}
