package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.MailDesk.store;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.Repair.Action;
import dev.mesh.protocols.tasks.desk.MailDesk.Run;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.history.Requests.Role;
import dev.mesh.protocols.tasks.history.SetAside;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.Unread;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Posted.Fate;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MailboxTest {
  private static final StepCommand EXACT = StepCommand.Store.EXACT;
  private static final StepCommand ASIDE = store("aside:signal:a", "no number");

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1 << 30));
  private final MailDesk task = MailDesk.at(desk, "t");

  private static List<Fate> fatesOf(MailDesk task, String... ids) {
    return Stream.of(ids)
        .map(it -> ((Answer.Posted) task.post("a", it, "1", false)).fate())
        .toList();
  }

  @Test
  void onlyAnExactKindQueuesSignalsWithoutIds() {
    task.submit();
    assertEquals(List.of(Fate.STORED, Fate.STORED, Fate.REPEAT), fatesOf(task, "~1", "~1", "~2"));
    task.report(task.run(), Outcome.STEP, EXACT); // the next run gets the repeat, too
    task.report(task.run(), Outcome.SUCCESS, EXACT);
    assertEquals(List.of(Fate.STORED, Fate.TOO_LATE), fatesOf(task, "~1", "~3"));
    desk.restart();
    MailDesk later = MailDesk.at(desk, "later");
    later.submit();
    assertEquals(List.of(Fate.STORED, Fate.STORED, Fate.STORED), fatesOf(later, "~1", "~2", "~2"));
    assertEquals(List.of("1", "1"), later.run().values());
  }

  @Test
  void aTaskThatStopsRefusesASignalThatShouldStartOne() {
    task.post("a", "ada", "1", true);
    task.suspend(task.run(), "signal:b", EXACT);
    task.call(it -> new Call.Cancel(it, "t"));
    assertInstanceOf(Answer.Posted.class, task.post("a", "ada", "1", true));
    assertInstanceOf(Answer.Refused.class, task.post("a", "bob", "2", true));
    task.report(task.run(), Outcome.SUCCESS, StepCommand.Store.SETTLED_CANCEL);
    task.post("a", "bob", "2", true);
    assertEquals(List.of("2"), task.run().values());
  }

  @Test
  void headersKeepAnyText() {
    Headers headers = MailDesk.user("a\"\\\n\0é😀 starts");
    HistoryEntry signal = HistoryEntry.signal("a", 1, Bytes.utf8("1"));
    HistoryEntry sent = Requests.sent(signal, "i", Role.PLAIN, headers);
    assertEquals(headers, Requests.headersIn(sent));
    assertEquals(Requests.checksumOf(signal), Requests.checksumIn(sent));
  }

  @Test
  void theNextTaskHasTheHeadersOfItsOldestSignal() {
    Stream.of("ada", "bob", "eve").forEach(it -> task.post("a", it, "1", true));
    task.report(task.run(), Outcome.SUCCESS, EXACT, ASIDE);
    TaskRecord next = task.view("t");
    assertEquals(MailDesk.user("bob"), next.content().readHeaders());
    assertEquals(Headers.NONE, Requests.headersIn(next.history().find("sent:a:ada").orElseThrow()));
  }

  @Test
  void theSeedOfTheNextTaskFollowsFromTheTaskBeforeAndTheSignal() {
    Stream.of("ada", "bob").forEach(it -> task.post("a", it, "1", true));
    Seed first = task.view("t").seed();
    task.report(task.run(), Outcome.SUCCESS, EXACT, ASIDE);
    assertEquals(first.ofNextTask("sent:a:bob"), task.view("t").seed());
  }

  @Test
  void aSignalOfAnEarlierTaskIsDeliveredOnceToTheOpenOne() {
    Stream.of("ada", "bob").forEach(it -> task.post("a", it, it, true));
    task.report(task.run(), Outcome.SUCCESS, EXACT, ASIDE);
    assertInstanceOf(Answer.Taken.class, task.repair("t:earlier.0", Action.REDELIVER, "a"));
    assertInstanceOf(Answer.Refused.class, task.repair("t:earlier.0", Action.REDELIVER, "a"));
    assertEquals(Unread.NONE, task.unread("t:earlier.0"));
    Run run = task.run();
    assertEquals(List.of("bob", "ada"), run.values());
    task.report(run, Outcome.SUCCESS, store("taken:signal:a", ""), store("taken:signal:a:2", ""));
    assertInstanceOf(Answer.Found.class, task.reply("a", "ada"));
  }

  @Test
  void theRedeliveryOfAWaitingSignalWakesTheTask() {
    task.post("new", "i", "1", true);
    task.suspend(task.run(), "signal:old");
    assertEquals(Optional.empty(), task.claim());
    task.repair("t", Action.REDELIVER, "new");
    assertEquals(List.of("1"), task.run().values());
  }

  @Test
  void theOldestParkedSignalsAreCountedWhenTheyGo() {
    List<StepCommand> marks = new ArrayList<>();
    for (int number = 1; number <= SetAside.MAX_PARKED + 2; number++) {
      task.post("a", "i" + number, "x", true);
      marks.add(store("aside:" + EntryNames.signal("a", number), "no number"));
    }
    task.continueAsNew(task.run(), List.of(), marks.toArray(StepCommand[]::new));
    task.continueAsNew(task.run(), List.of());
    Unread unread = task.unread("t");
    assertEquals(SetAside.MAX_PARKED, unread.count());
    assertEquals(2, unread.dropped());
    assertEquals(
        new Unread.Item("parked:a:3", "a", Optional.of("i3"), desk.now, Optional.of("no number")),
        unread.items().get(0));
  }

  @Test
  void aRedeliveryStopsNoRun() {
    task.post("a", "i", "x", true);
    Run run = task.run();
    task.report(run, Outcome.STEP, EXACT, ASIDE);
    assertInstanceOf(Answer.Refused.class, task.repair("t", Action.REDELIVER, "a"));
    assertEquals(List.of("x"), task.read(run.award()).values());
  }

  @Test
  void aTaskThatEndsBeforeItsFirstCallIsExactByItsKind() {
    task.submit();
    task.report(task.run(), Outcome.SUCCESS, EXACT);
    task.post("a", "i", "1", true);
    task.report(task.run(), Outcome.SUCCESS);
    assertTrue(task.unread("t").isExact());
  }

  @Test
  void aMarkNeedsItsSignal() {
    task.submit();
    assertInstanceOf(Answer.Refused.class, task.report(task.run(), Outcome.STEP, ASIDE));
  }
}
