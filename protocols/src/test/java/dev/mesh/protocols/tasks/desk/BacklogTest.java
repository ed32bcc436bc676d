package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests a ledger with far more tasks than its heap holds. */
class BacklogTest {
  private static final int BACKLOG = 2_500;
  private static final long DAY = 86_400_000;

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(64 << 20));

  private void fill(TaskSpec spec, String payload) {
    for (int i = 0; i < BACKLOG; i++) {
      TaskContent content = TaskContent.of(spec, Bytes.utf8(payload));
      desk.receive(new Call.Submit(desk.nextCall(), "old-%05d".formatted(i), content, false));
    }
    desk.pass(1);
    desk.restart();
  }

  private long readsOf(Runnable work) {
    long before = desk.disk.reads;
    work.run();
    return desk.disk.reads - before;
  }

  @Test
  void aTaskThatRunsAtOnceGetsNoRow() {
    desk.offer(A, 1);
    desk.submit("t");
    desk.end(A, desk.award(A), Outcome.SUCCESS, "");
    List<Key> written = new ArrayList<>();

    desk.state.checkpoint((key, value) -> written.add(key));

    Set<Key> shared =
        Set.of(Table.COUNTERS.key(), Table.PAGES.key(), Table.PAGE_INFOS.key(), Table.KINDS.key());
    written.forEach(
        key -> assertTrue(shared.contains(Key.wrap(new byte[] {key.array()[0]})), key::toString));
  }

  @Test
  void aRestartAndANewTaskReadOnlyAFewRows() {
    fill(spec().notBefore(desk.now + DAY).build(), "tomorrow");

    assertTrue(readsOf(desk::restart) < 35);
    assertTrue(readsOf(() -> desk.offer(A, 1)) < 30);
    assertTrue(readsOf(() -> desk.submit("urgent")) < 5);
    assertEquals("urgent", desk.award(A).id());
    assertEquals(BACKLOG, desk.counts("work").counts().get(Counter.WAITING));
    assertEquals(0, desk.counts("work").oldestWaitMillis());
  }

  @Test
  void runsTheBacklogInOrderWithItsPayloads() {
    String payload = "x".repeat(2_000);
    fill(spec().build(), payload);
    desk.pass(7_000);
    assertEquals(7_000, desk.counts("work").oldestWaitMillis());
    List<String> ran = new ArrayList<>();

    desk.offer(A, 70);
    while (ran.size() < BACKLOG) {
      List<AwardedTask> awards = desk.orders.get(A.peer()).awards();
      awards.forEach(it -> assertEquals(payload, it.content().payload().asUtf8()));
      awards.forEach(it -> ran.add(it.id()));
      desk.checkpoint();
      desk.complete(A, awards.toArray(AwardedTask[]::new));
    }

    assertEquals(IntStream.range(0, BACKLOG).mapToObj("old-%05d"::formatted).toList(), ran);
    desk.checkpoint();
    assertEquals(
        0,
        desk.disk.size(Table.DATA) + desk.disk.size(Table.LINES) + desk.disk.size(Table.BY_TIME));
  }

  @Test
  void aFullLimitCostsNothingAndBlocksNoOtherTask() {
    fill(spec().limit(new Limit("api", 1, 0)).build(), "");

    assertTrue(readsOf(() -> desk.offer(A, 5)) < 40);
    assertEquals("old-00000", desk.award(A).id());
    desk.submit("free");
    assertEquals("free", desk.award(A).id());
    desk.pass(500);
    assertEquals(500, desk.counts("work").oldestWaitMillis());
  }

  @Test
  void expiresAndCancelsInLots() {
    fill(spec().group("g").deadline(desk.now + 100).build(), "");
    desk.call(new Call.Cancel(desk.nextCall(), "old-00007"));
    desk.pass(100);
    assertEquals(BACKLOG - 1, desk.state.group("g").orElseThrow().expired());
    assertTrue(desk.largestEntry > 200 && desk.largestEntry <= 250, "" + desk.largestEntry);

    desk.pass(3 * DeskFixture.SETTINGS.retentionMillis());
    fill(spec().group("h").build(), "");
    desk.call(new Call.CancelGroup(desk.nextCall(), "h"));

    assertEquals(
        BACKLOG,
        assertInstanceOf(Answer.FoundGroup.class, desk.answers.get(0)).group().cancelled());
    assertTrue(desk.largestEntry > 200 && desk.largestEntry <= 250, "" + desk.largestEntry);
  }

  @Test
  void releasesAllDependentsOfOneTaskEvenAcrossARestart() {
    desk.submit("first", spec().kind("other").build(), "");
    fill(spec().after("first").build(), "");
    LedgerEntry end = new LedgerEntry(0);
    end.add(new Change.End("first", 0, new End(Status.COMPLETED, Bytes.EMPTY, 0, desk.now)));
    desk.state.apply(end.toBytes(desk.state.stamp(), LedgerId.ONLY));
    assertTrue(desk.state.hasWorkLeft());

    desk.restart();
    desk.pass(0);

    List<TaskRow> due = new ArrayList<>();
    desk.state.forEachTask(task -> task.turn().ifPresent(place -> due.add(task)));
    assertEquals(BACKLOG, due.size());
  }

  @Test
  void heldTasksTakeOnlyTheirPartOfTheHeap() {
    fill(spec().build(), "x".repeat(10_000));

    desk.offer(A, BACKLOG);

    assertEquals(102, desk.state.heldTasks().size());
  }

  @Test
  void aFloodLeavesRoomForOtherKinds() {
    DeskFixture small = new DeskFixture(DeskFixture.settings(100_000));
    IntStream.range(0, 100).forEach(i -> small.submit("t" + i, spec().build(), "x".repeat(700)));
    Answer.Refused full = assertInstanceOf(Answer.Refused.class, small.answers.get(0));

    assertEquals(Reason.FULL, full.reason());
    assertTrue(full.message().startsWith("86 tasks of kind 'work' are open"), full.message());
    assertTrue(small.counts("work").usedShare() > 0.98);
    small.submit("urgent", spec().kind("other").build(), "x".repeat(5_000));
    assertInstanceOf(Answer.Taken.class, small.answers.get(0));
  }
}
