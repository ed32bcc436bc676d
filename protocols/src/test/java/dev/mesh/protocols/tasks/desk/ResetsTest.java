package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests which reports of a run withdraw the text of a step with checkpoints. */
class ResetsTest {
  private static final StepCommand FAILURE = store("failed:a", "{}");

  private final DeskFixture desk = new DeskFixture();
  private AwardedTask run;

  private void startAt(int level) {
    desk.level = level;
    desk.offer(A, 1);
    run = desk.start("t");
  }

  private static StepCommand store(String name, String value) {
    return new StepCommand.Store(name, Bytes.utf8(value));
  }

  private static StepCommand chunk(int number) {
    return store(EntryNames.chunk(number, "a"), Integer.toString(number));
  }

  private static StepCommand checkpoints(String json) {
    return store("note:checkpoints", json.replace('\'', '"'));
  }

  private void report(StepCommand... commands) {
    desk.store(run, List.of(commands));
  }

  private String text() {
    desk.call(new ContentCall.ReadStream(desk.nextCall(), "t", 0, 0));
    return ((Answer.Streamed) desk.answers.get(0))
        .events().stream().map(it -> it.data().asUtf8()).collect(Collectors.joining());
  }

  @Test
  void aRepeatedReportDoesNotMoveItsCheckpointsBehindLaterText() {
    startAt(Build.LEVEL_3);
    for (int i = 0; i < 2; i++) {
      report(chunk(1), checkpoints("{'a':'1'}"), chunk(2), checkpoints("{'a':'2'}"), chunk(3));
    }
    report(FAILURE);
    assertEquals("12", text());
  }

  @Test
  void aRepeatedReportDropsNoCheckpoint() {
    startAt(Build.LEVEL_3);
    for (int i = 0; i < 2; i++) {
      report(chunk(1), checkpoints("{'b':'1'}"), checkpoints("{'b':'1','a':'1'}"));
    }
    assertEquals("1", text());
  }

  @Test
  void onlyAChangeOfItsOwnCheckpointKeepsTheTextOfAStep() {
    startAt(Build.LEVEL_3);
    report(chunk(1), checkpoints("{'a':'\\u00e4\\n\\''}"), chunk(2));
    report(checkpoints("{ 'b': '1', 'a': '\u00e4\\u000A\\'' }"), FAILURE);
    assertEquals("1", text());
  }

  @Test
  void aDroppedCheckpointWithdrawsItsText() {
    startAt(Build.LEVEL_3);
    report(chunk(1), checkpoints("{'a':'1'}"), FAILURE, checkpoints("{'b':'1'}"));
    assertEquals("", text());
  }

  @Test
  void aNoteOfAnotherFormKeepsNoText() {
    startAt(Build.LEVEL_3);
    report(
        chunk(1),
        checkpoints("{'a':1}"),
        checkpoints("{'a':'"),
        checkpoints("{'a':'\\uxy'}"),
        FAILURE);
    assertEquals("", text());
  }

  @Test
  void level2KeepsTheTextOfACaughtFailure() {
    startAt(Build.LEVEL_2);
    report(chunk(1), FAILURE);
    desk.end(A, run, Outcome.SUCCESS, "");
    assertEquals("1", text());
  }

  @Test
  void aKindOf04KeepsTheTextOfItsLastTryOnly() {
    startAt(Build.LEVEL_4);
    desk.call(new OperatorCall.SetCompat(desk.nextCall(), "work", Compat.RELEASE_04));
    report(chunk(1), checkpoints("{'a':'1'}"), new StepCommand.Store("retry:a:1", Bytes.EMPTY));
    report(chunk(2), FAILURE);
    desk.end(A, run, Outcome.SUCCESS, "");
    assertEquals("2", text());
  }
}
