package dev.mesh.protocols.tasks.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RedistributionTest {
  private static final int TASKS = 30;
  private static final WorkerId WORKER = new WorkerId(new PeerId("a"), 1);

  /** The steady clock of the old ledger is behind its wall clock. */
  private static final Stamp NOW = new Stamp(9_000, 2_000);

  private final LedgerState old = new LedgerState(new MemoryRows());

  private void apply(Consumer<LedgerEntry> changes) {
    LedgerEntry entry = new LedgerEntry(0);
    changes.accept(entry);
    old.apply(entry.toBytes(NOW, LedgerId.ONLY), Build.LEVEL_2, List.of());
  }

  private void submit(String id, List<String> after, Optional<Limit> limit) {
    Bytes requirement = new Requirement("work", Set.of(), Requirement.Way.AUCTION).toBytes();
    TaskSpec spec =
        new TaskSpec(
            requirement,
            0,
            0,
            0,
            Long.MAX_VALUE,
            new Predecessors(after, false),
            limit,
            Optional.of("g"));
    apply(entry ->
        entry.add(new Change.Submit(id, TaskContent.of(spec, Bytes.utf8(id)), Optional.empty())));
  }

  private void submitAndEnd(String id, Status how) {
    submit(id, List.of(), Optional.empty());
    apply(
        entry -> entry.add(new Change.End(id, 0, new End(how, Bytes.utf8("out"), 0, NOW.wall()))));
  }

  /** Copies the old ledger, and returns the new ones as a restart finds them. */
  private static List<LedgerState> copy(List<LedgerState> sources, int count) {
    List<LedgerState> ledgers = new ArrayList<>();
    for (int number = 0; number < count; number++) {
      MemoryRows disk = new MemoryRows();
      LedgerState state = new LedgerState(disk);
      new Redistribution(sources, state, new LedgerId(number, count), () -> disk.store(state))
          .run(1_000);
      ledgers.add(new LedgerState(disk));
      ledgers.get(number).checkInvariants();
    }
    return ledgers;
  }

  @Test
  void everyTaskAndEveryCountSurvivesTheWayThereAndBack() {
    submitAndEnd("dropped", Status.COMPLETED);
    apply(entry -> entry.add(new Change.Forget(2, 1)));
    for (int i = 0; i < TASKS; i++) {
      submitAndEnd("done" + i, Status.COMPLETED);
      submitAndEnd("failed" + i, Status.FAILED);
      submit("held" + i, List.of(), Optional.of(new Limit("key", TASKS, 0)));
      submit("after" + i, List.of("done" + i, "held" + i), Optional.empty());
      String held = "held" + i;
      apply(entry -> entry.add(new Change.Award(held, WORKER)));
    }
    apply(entry ->
        entry.add(
            new Change.Suspend("held0", 1, Wait.forTime("sleep:1", 500), NOW.steady() + 500)));
    apply(entry -> entry.add(new Change.Pause("mail", true)));

    List<LedgerState> three = copy(List.of(old), 3);
    LedgerState back = copy(three, 1).get(0);

    three.forEach(it -> assertTrue(it.kinds().of("work").open() > 0));
    assertTrue(three.get(LedgerId.numberOf("after7", 3)).find("after7").isPresent());
    assertEquals(
        old.group("g").orElseThrow().endingOn(0), back.group("g").orElseThrow().endingOn(0));
    assertEquals(2 * TASKS, back.kinds().of("work").get(Counter.WAITING));
    assertEquals(List.of("held7"), back.find("after7").orElseThrow().waits().tasks());
    assertEquals(
        old.find("failed7").map(TaskRow::record), back.find("failed7").map(TaskRow::record));
    assertEquals(old.ended().find("done7"), back.ended().find("done7"));
    assertEquals(NOW.wall() + 500, back.find("held0").orElseThrow().sleepsUntil());
    assertTrue(back.isKnown("dropped"));
    assertEquals(List.of("mail"), back.paused());
    assertEquals(1_000, back.token);
  }

  @Test
  void sharedResultsEarlierChildrenAndCancelsSurvive() {
    Bytes result = Bytes.wrap(new byte[10_000]);
    List.of("first", "parent").forEach(id -> submit(id, List.of(), Optional.empty()));
    submit("next", List.of("first"), Optional.empty());
    TaskContent child = old.find("first").orElseThrow().record().content();
    apply(entry -> {
      entry.add(new Change.End("first", 0, new End(Status.COMPLETED, result, 0, NOW.wall())));
      entry.add(new Change.Award("parent", WORKER));
      entry.add(
          new Change.CarryOut(
              "parent",
              1,
              List.of(
                  new StepCommand.StartChild("child:c", "work", false, child, Optional.empty()))));
      entry.add(new Change.ContinueAsNew("parent", 1, new Continuation(Bytes.EMPTY, List.of())));
      entry.add(new Change.CancelGroup("g"));
    });

    LedgerState back = copy(copy(List.of(old), 3), 1).get(0);
    LedgerEntry cancel = new LedgerEntry(0);
    cancel.add(new Change.End("parent", 0, new End(Status.CANCELLED, Bytes.EMPTY, 0, NOW.wall())));
    back.apply(cancel.toBytes(back.stamp(), LedgerId.ONLY));

    TaskRecord next = back.openTask("next").orElseThrow();
    assertEquals(result, back.shared().forHandler(next, next.history().entries()).get(0).result());
    assertTrue(back.find("parent:c").orElseThrow().isAbandoned());
    assertEquals(List.of("g"), back.taskGroups().cancelled());
  }

  @Test
  void aCleanupStillWaitsForTheCleanupOfAChild() {
    StateFixture ledger = new StateFixture(LedgerBounds.DEFAULT);
    TaskContent child = StateFixture.task(Optional.empty());
    long token = ledger.start("p");
    ledger.record(
        "p", token, new StepCommand.StartChild("child:c", "work", false, child, Optional.empty()));
    ledger.apply(
        it -> it.add(new Change.Suspend("p", token, Wait.forSignal("go"), Long.MAX_VALUE)));
    ledger.record("p:c", ledger.award("p:c"), StepCommand.Store.BEGUN);
    ledger.end("p", 0, Status.CANCELLED);
    ledger.end("p:c", 0, Status.CANCELLED);

    ledger.restore();
    assertTrue(ledger.row("p:cleanup").record().tries().notBefore() > ledger.wall());
    ledger.end("p:c:cleanup", ledger.award("p:c:cleanup"), Status.COMPLETED);
    assertEquals(0, ledger.row("p:cleanup").record().tries().notBefore());
  }

  @Test
  void theCountsOfAGroupExpireInALedgerThatGetsNoEndedTask() {
    String id =
        Stream.iterate("t", it -> it + "t")
            .filter(it -> LedgerId.numberOf(it, 2) == 1)
            .findFirst()
            .orElseThrow();
    submitAndEnd(id, Status.COMPLETED);

    LedgerState first = copy(List.of(old), 2).get(0);

    assertTrue(
        first.ended().currentBeganBefore(NOW.wall() + 1), "the page with the group never gets old");
  }

  @Test
  void onlyItsOwnLedgerKnowsAnArchivedTask() {
    apply(it ->
        it.add(
            new Change.SetRetention(new KindRetention("work", KindRetention.Source.CODE, 1_000))));
    for (int i = 0; i < TASKS; i++) {
      submitAndEnd("t" + i, Status.COMPLETED);
    }

    List<LedgerState> three = copy(List.of(old), 3);

    for (int i = 0; i < TASKS; i++) {
      String id = "t" + i;
      assertEquals(
          List.of(three.get(LedgerId.numberOf(id, 3))),
          three.stream().filter(it -> it.isKnown(id)).toList());
    }
    assertEquals(TASKS, three.stream().mapToLong(it -> it.kinds().allTasks()).sum());
  }

  @Test
  void anIdStaysKnownAfterTheRetentionOfItsKind() {
    apply(it ->
        it.add(
            new Change.SetRetention(new KindRetention("work", KindRetention.Source.CODE, 1_000))));
    submitAndEnd("t", Status.COMPLETED);
    apply(it -> it.add(new Change.DropArchived("t", 0)));

    LedgerState restored = copy(List.of(old), 1).get(0);

    assertEquals(Optional.empty(), restored.ended().find("t"));
    assertTrue(restored.ended().hasCompleted("t"));
  }
}
