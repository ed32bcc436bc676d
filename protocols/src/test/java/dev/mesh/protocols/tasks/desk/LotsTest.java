package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.books.DiskShares;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Each chore of the leader takes its part of an entry and no more, and goes on until it is done.
 */
class LotsTest {
  /** A lot has room for 8 tasks without any bytes, so for 7 real ones. */
  private static final LedgerBounds SMALL =
      new LedgerBounds(
          100,
          1 << 20,
          10,
          1_000,
          1 << 17,
          1 << 18,
          8,
          64,
          4,
          3,
          2,
          100,
          100,
          100,
          LedgerBounds.DEFAULT.largeBytes(),
          LedgerBounds.DEFAULT.streamBytes());

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1 << 30), SMALL);

  private void submit(int count, SpecBuilder spec, int bytes) {
    for (int i = 0; i < count; i++) {
      desk.submit("t" + desk.nextCall(), spec.build(), "p".repeat(bytes));
    }
  }

  private long count(Counter counter) {
    return desk.state.kinds().total(counter);
  }

  /**
   * Runs entry after entry, and returns by how much each has changed a count that it has changed.
   */
  private List<Long> changesOf(Counter counter, Runnable cause) {
    desk.entriesPerTurn = 0;
    cause.run();
    desk.entriesPerTurn = 1;
    List<Long> changes = new ArrayList<>();
    for (int entries = 0; entries < 20; entries++) {
      long before = count(counter);
      desk.call(new OperatorCall.GetPaused(desk.nextCall()));
      changes.add(Math.abs(count(counter) - before));
    }
    return changes.stream().filter(it -> it > 0).toList();
  }

  private void cancelGroup() {
    desk.call(new Call.CancelGroup(desk.nextCall(), "g"));
  }

  @ParameterizedTest
  @CsvSource({"0, 4", "5000, 2"})
  void deadlinesTakeHalfALot(int bytes, long each) {
    submit(3 * (int) each, spec().deadline(desk.now + 10), bytes);

    assertEquals(List.of(each, each, each), changesOf(Counter.EXPIRED, () -> desk.pass(10)));
  }

  @ParameterizedTest
  @CsvSource({"1, 0, 4", "2, 0, 4", "2, 5000, 2"})
  void theCancelOfAGroupTakesHalfALot(int level, int bytes, long each) {
    desk.level = level;
    submit(3 * (int) each, spec().group("g"), bytes);

    assertEquals(List.of(each, each, each), changesOf(Counter.CANCELLED, this::cancelGroup));
    assertEquals(List.of(), desk.state.taskGroups().cancelled());
  }

  @Test
  void aCancelAndDeadlinesShareTheirHalf() {
    submit(4, spec().group("g"), 0);
    submit(12, spec().deadline(desk.now + 10), 0);
    desk.entriesPerTurn = 1;
    cancelGroup();

    assertEquals(List.of(2L, 2L), changesOf(Counter.CANCELLED, () -> desk.pass(10)));
    assertEquals(12, count(Counter.EXPIRED));
  }

  @Test
  void aNewLeaderGoesOnWithACancelAndSparesLaterTasks() {
    submit(9, spec().group("g"), 0);
    desk.entriesPerTurn = 1;
    cancelGroup();
    desk.restart();
    desk.submit("z-later", spec().group("g").build(), "");
    desk.entriesPerTurn = Integer.MAX_VALUE;
    desk.pass(0);

    assertEquals(9, count(Counter.CANCELLED));
    assertEquals(Phase.QUEUED, desk.view("z-later").phase());
  }

  @Test
  void aSecondCancelReachesTheTasksThatTheFirstHasPassed() {
    submit(12, spec().group("g"), 0);
    desk.entriesPerTurn = 1;
    cancelGroup();
    desk.submit("a-later", spec().group("g").build(), "");
    desk.entriesPerTurn = Integer.MAX_VALUE;

    cancelGroup();

    assertEquals(13, count(Counter.CANCELLED));
  }

  @Test
  void theCancelOfAnUnknownGroupIsRefused() {
    cancelGroup();

    assertEquals(Reason.NOT_FOUND, ((Answer.Refused) desk.answers.get(0)).reason());
  }

  @Test
  void submissionsFillEntriesByTheirWork() {
    desk.submit("before");

    assertEquals(List.of(7L, 3L), changesOf(Counter.WAITING, () -> submit(10, spec(), 0)));
    assertEquals(List.of(3L, 2L), changesOf(Counter.WAITING, () -> submit(5, spec(), 5_000)));
    assertEquals(
        List.of(3L, 2L), changesOf(Counter.WAITING, () -> submit(5, spec().after("before"), 0)));
  }

  @Test
  void awardsFillEntriesByTheirWork() {
    submit(5, spec(), 5_000);

    assertEquals(List.of(3L, 2L), changesOf(Counter.WAITING, () -> desk.offer(A, 5)));
  }

  /** The task counts once, with half a lot at the most, and each signal counts as a small task. */
  @ParameterizedTest
  @CsvSource({"0, 7", "5000, 6", "100000, 4"})
  void signalsToOneTaskShareAnEntry(int payloadBytes, int inOneEntry) {
    desk.submit("t", spec().build(), "p".repeat(payloadBytes));
    desk.entriesPerTurn = 0;
    for (int i = 0; i < 10; i++) {
      desk.call(
          new ContentCall.Signal(desk.nextCall(), "t", "s" + i, Optional.empty(), Bytes.EMPTY));
    }
    desk.entriesPerTurn = 1;

    desk.pass(0);

    assertEquals(inOneEntry, desk.answers.size());
  }

  @Test
  void oldFailedTasksAreDroppedInLots() {
    desk.offer(A, 1);
    for (int i = 0; i < 10; i++) {
      desk.submit("t" + i, spec().build(), "p".repeat(5_000));
      desk.end(A, desk.award(A), Outcome.PERMANENT_FAILURE, "");
    }
    long retention = DeskFixture.SETTINGS.failedRetentionMillis();
    desk.pass(retention - 1);

    assertEquals(List.of(3L, 1L, 3L, 1L, 2L), changesOf(Counter.FAILED, () -> desk.pass(1)));
  }

  @Test
  void oldPagesAreDroppedInLots() {
    desk.offer(A, 1);
    for (int i = 0; i < 20; i++) {
      desk.complete(A, desk.start("t" + i));
    }

    assertEquals(List.of(8L, 8L, 4L), changesOf(Counter.COMPLETED, () -> desk.pass(60_001)));
  }

  // ---- room

  @Test
  void aNewCombinationBeyondTheBoundIsRefusedAndItsParentWaits() {
    desk.offer(A, 1);
    AwardedTask parent = desk.start("parent");
    List.of("a", "b", "c").forEach(it -> desk.submit(it, spec().kind(it).build(), ""));

    desk.submit("d", spec().kind("d").build(), "");
    assertEquals(Reason.FULL, ((Answer.Refused) desk.answers.get(0)).reason());
    desk.store(parent, List.of(DeskFixture.child("d", spec().kind("d"), 0)));

    assertEquals(1, desk.orders.get(A.peer()).revoked().size());
    assertFalse(desk.state.isKnown("parent:d"));
    assertTrue(desk.view("parent").why().orElseThrow().contains("waits for room"));
  }

  @Test
  void eachGenerationGetsOneChildBeyondTheReserve() {
    DeskFixture tight = new DeskFixture(DeskFixture.settings(10_000));
    tight.offer(A, 10);
    AwardedTask run = tight.start("p");

    for (String id : List.of("p:c", "p:c:c", "p:c:c:c")) {
      tight.store(
          run,
          List.of(DeskFixture.child("c", spec(), 20_000), DeskFixture.child("d", spec(), 20_000)));
      assertFalse(tight.state.isKnown(run.id() + ":d"));
      run = tight.award(A);
      assertEquals(id, run.id());
    }
  }

  @Test
  void ledgersShareTheConfiguredSpaceOrHalfOfTheDisk() {
    DiskShares configured = new DiskShares(desk.state, DeskFixture.settings(20_000), 2);
    DeskSettings byDisk = DeskFixture.settings(DeskSettings.BY_DISK);
    DiskShares measured = new DiskShares(desk.state, byDisk, 2);
    desk.submit("t");
    long used = count(Counter.OPEN_BYTES);
    measured.updateFreeDisk(2 * (20_000 - used));

    for (DiskShares shares : List.of(configured, measured)) {
      assertEquals(15_000, shares.withReserve());
      assertTrue(shares.hasRoom("work", 9_000 - used, 0));
      assertFalse(shares.hasRoom("work", 9_001 - used, 0));
      shares.addUncommitted("other", 4_000);
      assertTrue(shares.hasRoom("work", 5_400 - used, 0));
      assertFalse(shares.hasRoom("work", 5_401 - used, 0));
      assertEquals(used / 5_400.0, shares.usedShare("work"));
    }
    desk.submit("another");
    assertEquals(3L << 29, desk.state.shared().bound());
  }

  @Test
  void kindsCountAgainstOthersOnlyWithTheirShares() {
    desk.submit("a", spec().kind("a").build(), "p".repeat(5_000));
    desk.submit("b", spec().kind("b").build(), "p".repeat(20_000));
    DiskShares shares = new DiskShares(desk.state, DeskFixture.settings(10_000), 1);

    // The larger kind counts with 9,000 bytes, and the smaller one with 90% of the rest.
    assertTrue(shares.hasRoom("c", 90, 0));
    assertFalse(shares.hasRoom("c", 91, 0));
    desk.call(new Call.Cancel(desk.nextCall(), "b"));
    long room = (10_000 - shares.used("a")) * 9 / 10;
    assertTrue(shares.hasRoom("b", room, 0));
    assertFalse(shares.hasRoom("b", room + 1, 0));
  }

  @Test
  void aStateReplacesThePreviousOneInAFullHistory() {
    desk.offer(A, 1);
    AwardedTask run = desk.start("t");
    StepCommand large = new StepCommand.Store("state:", Bytes.wrap(new byte[600_000]));
    desk.store(run, List.of(large));
    desk.store(
        run,
        IntStream.range(1, SMALL.historyEntries())
            .<StepCommand>mapToObj(i -> new StepCommand.Store("s" + i, Bytes.EMPTY))
            .toList());

    desk.store(run, List.of(large));
    assertTrue(desk.view("t").record().isOpen());
    desk.store(run, List.of(new StepCommand.Store("one-more", Bytes.EMPTY)));

    assertEquals(List.of(new AwardId("t", run.token())), desk.orders.get(A.peer()).revoked());
    assertEquals(Phase.FAILED, desk.view("t").phase());
  }

  @Test
  void theChildrenOfOneReportFillEntriesByTheirWork() {
    desk.offer(A, 1);
    AwardedTask run = desk.start("t");
    desk.offer(A, 0);
    List<StepCommand> children =
        IntStream.range(0, 10).mapToObj(i -> DeskFixture.child("c" + i, spec(), 0)).toList();

    assertEquals(List.of(7L, 3L), changesOf(Counter.WAITING, () -> desk.store(run, children)));
  }

  @Test
  void aTaskWithTheIdOfAChildMayUseTheReserveWhileItsParentIsOpen() {
    DeskFixture tight = new DeskFixture(DeskFixture.settings(10_000));
    tight.submit("p");
    String payload = "p".repeat(9_500);

    List.of("q:1", "p:1").forEach(it -> tight.submit(it, spec().build(), payload));

    assertEquals(List.of("p:1"), Stream.of("q:1", "p:1").filter(tight.state::isKnown).toList());
  }

  @Test
  void aKindWithoutRoomTakesOnlyTheSignalThatItsTaskWaitsFor() {
    DeskFixture tight = new DeskFixture(DeskFixture.settings(10_000));
    tight.offer(A, 1);
    tight.end(A, tight.start("t"), Outcome.SUSPENDED, Wait.forSignal("go").toBytes());
    Bytes value = Bytes.wrap(new byte[6_000]);

    for (String name : List.of("a", "b")) {
      tight.receive(new ContentCall.Signal(tight.nextCall(), "t", name, Optional.empty(), value));
    }
    tight.call(new ContentCall.Signal(tight.nextCall(), "t", "go", Optional.empty(), value));

    assertEquals(Reason.FULL, ((Answer.Refused) tight.answers.get(0)).reason());
    History history = tight.view("t").record().history();
    assertEquals(
        List.of("a", "go"),
        Stream.of("a", "b", "go").filter(it -> history.has("signal:" + it)).toList());
    tight.call(new Call.Cancel(tight.nextCall(), "t"));
    tight.call(new Call.Cancel(tight.nextCall(), "t:cleanup"));
    assertEquals(0, tight.counts("work").usedShare());
  }

  @Test
  void aSignalBeyondTheBoundOfTheHistoryIsRefused() {
    desk.submit("t");
    for (int i = 0; i <= SMALL.historyEntries() / 2; i++) {
      desk.call(
          new ContentCall.Signal(desk.nextCall(), "t", "s", Optional.of("" + i), Bytes.EMPTY));
    }

    assertTrue(((Answer.Refused) desk.answers.get(0)).message().contains("can have 50 signals"));
  }

  @Test
  void aHandlerReadsAnEntryThatIsLargerThanAPage() {
    desk.offer(A, 1);
    AwardedTask run = desk.start("t");
    desk.store(run, List.of(new StepCommand.Store("s", Bytes.wrap(new byte[256 * 1024]))));

    for (int from = 0; from < 2; from++) {
      desk.call(new WorkerCall.ReadSteps(desk.nextCall(), "t", run.token(), from));
      assertEquals(1 - from, ((Answer.History) desk.answers.get(0)).entries().size());
    }
  }
}
