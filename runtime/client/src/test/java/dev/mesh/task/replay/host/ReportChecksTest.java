package dev.mesh.task.replay.host;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.replay.history.UnsentRequests;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReportChecksTest {
  private static RunOutput withLargestResult(String name, int bytes) {
    StepCommand note = new StepCommand.Store(name, Bytes.wrap(new byte[bytes]));
    Bytes result = Bytes.wrap(new byte[History.MAX_VALUE_BYTES]);
    return new RunOutput(Outcome.SUCCESS, result, List.of(new StepRequest.Plain(note)));
  }

  private static RunOutput continued(String... taken) {
    Bytes next = new Continuation(Bytes.EMPTY, List.of(taken)).toBytes();
    return new RunOutput(Outcome.CONTINUED, next, List.of());
  }

  private static void assertRefused(RunOutput report, boolean takesNotes) {
    assertThrows(InvalidTaskException.class, () -> ReportChecks.check(report, takesNotes ? 2 : 1));
  }

  @ParameterizedTest
  @CsvSource({"note:,40960", "note:types,2048", "note:working,270", "note:undo,270"})
  void takesNotesUpToTheirSizesAtLevel2(String name, int bytes) {
    RunOutput report = withLargestResult(name, bytes);
    assertEquals(report, ReportChecks.check(report, 2));
    assertRefused(report, false);
    assertRefused(withLargestResult(name, bytes + 1), true);
  }

  @Test
  void takesWarningsOnlyFromLevel3On() {
    RunOutput report = storing("note:warnings", 4_096, 1);
    assertEquals(report, ReportChecks.check(report, 3));
    assertThrows(InvalidTaskException.class, () -> ReportChecks.check(report, 2));
    assertThrows(
        InvalidTaskException.class,
        () -> ReportChecks.check(storing("note:warnings", 4_097, 1), 3));
  }

  @Test
  void takesIdsAndDurationsOnlyFromLevel4On() {
    for (StepCommand command :
        List.of(
            new StepCommand.Store("pay~7", Bytes.EMPTY, 450),
            new StepCommand.Store("note:chunk:1:pay~7", Bytes.EMPTY),
            new StepCommand.RefuseChild("child:ship~7", "ship", "no room"))) {
      RunOutput report =
          new RunOutput(Outcome.STEP, Bytes.EMPTY, List.of(new StepRequest.Plain(command)));
      assertEquals(report, ReportChecks.check(report, 4));
      assertThrows(InvalidTaskException.class, () -> ReportChecks.check(report, 3));
    }
  }

  @Test
  void refusesOtherNotes() {
    assertRefused(withLargestResult("note:other", 0), true);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"signal:", "signal:add:0", "signal:add:02", "signal:add:x", "signal:add:2:3"})
  void refusesSignalsThatCannotExist(String entry) {
    assertRefused(continued(entry), true);
    assertRefused(waitingFor(entry), true);
  }

  private static RunOutput waitingFor(String entry) {
    return new RunOutput(
        Outcome.SUSPENDED, History.Wait.forAny(List.of(entry)).toBytes(), List.of());
  }

  @Test
  void understandsTheNumber1OnlyAmongTheTakenSignals() {
    assertEquals(
        continued("signal:add", "signal:1", "signal:b:11"),
        ReportChecks.check(continued("signal:add:1", "signal:1", "signal:b:11"), 1));
    assertRefused(waitingFor("signal:add:1"), true);
  }

  @ParameterizedTest
  @CsvSource({
    "announced:pay,key undo once,announced:pay,undo",
    "unwind:,failure no seat,unwind:,because",
    "unwind:2,'',unwind:0,''",
    "undone:child:ship,'',undone:signal:go,''",
    "stop:run:1,'',stop:sleep:1,''",
    "stop:pay,'',stop:,''",
    "aside:signal:go,no number,aside:pay,no number",
    "heard:signal:go:2,until:1,heard:signal:go:1,until:1",
    "rejected:signal:go,sold out,rejected:go,sold out",
    "send:child:ship~7:go:1,1,send:child:ship:go,1",
    "note:settled,cancelled,note:settled,''"
  })
  void takesTheEntriesOfEndingsInTheirFormsAtLevel4(
      String name, String value, String wrongName, String wrongValue) {
    RunOutput report = completedWith(name, value);

    assertEquals(report, ReportChecks.check(report, 4));
    assertThrows(InvalidTaskException.class, () -> ReportChecks.check(report, 3));
    assertThrows(
        InvalidTaskException.class,
        () -> ReportChecks.check(completedWith(wrongName, wrongValue), 4));
  }

  private static RunOutput completedWith(String name, String value) {
    return new RunOutput(
        Outcome.SUCCESS, Bytes.EMPTY, List.of(UnsentRequests.store(name, Bytes.utf8(value))));
  }

  private static RunOutput storing(String name, int bytes, int times) {
    return new RunOutput(
        Outcome.STEP,
        Bytes.EMPTY,
        Collections.nCopies(times, UnsentRequests.store(name, Bytes.utf8("x".repeat(bytes)))));
  }

  @ParameterizedTest
  @CsvSource({
    "note:chunk:1:,65536",
    "note:chunk:12:ask.2,65536",
    "note:tag:a,200",
    "reply:signal:add:2,262144"
  })
  void takesChunksTagsAndRepliesUpToTheirSizesAtLevel2(String name, int bytes) {
    RunOutput report = storing(name, bytes, 1);
    assertEquals(report, ReportChecks.check(report, 2));
    assertRefused(report, false);
    assertRefused(storing(name, bytes + 1, 1), true);
    assertRefused(storing(name, bytes, 5_000), true);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "note:chunk:0:a",
        "note:chunk:1",
        "note:chunk:1:a:b",
        "note:tag:",
        "note:tag:a:b",
        "reply:add",
        "reply:signal:add:1"
      })
  void refusesChunksTagsAndRepliesWithWrongNames(String name) {
    assertRefused(storing(name, 1, 1), true);
  }

  @Test
  void takesAWideWaitAtLevel5() {
    RunOutput report = waitingFor("signal:a", "more:7");

    assertEquals(report, ReportChecks.check(report, 5));
    assertThrows(InvalidTaskException.class, () -> ReportChecks.check(report, 4));
    for (String wrong : List.of("more:", "more:-1", "more:9999999999", "more:1 signal:a")) {
      assertThrows(InvalidTaskException.class, () -> ReportChecks.check(waitingFor(wrong), 5));
    }
  }

  private static RunOutput waitingFor(String... entries) {
    return new RunOutput(
        Outcome.SUSPENDED, History.Wait.forAny(List.of(entries)).toBytes(), List.of());
  }
}
