package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.BatchedTask;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Which tasks come into a batch, and which of their results count. */
class KeyBatchesTest {
  private static final WorkerId A = DeskFixture.A;
  private static final StepCommand ASKS = store("note:batch", "");

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1L << 40));
  private AwardedTask first;

  private static StepCommand store(String name, String value) {
    return new StepCommand.Store(name, Bytes.utf8(value));
  }

  private static SpecBuilder keyed() {
    return DeskFixture.spec().key("k");
  }

  @BeforeEach
  void holdKey() {
    desk.level = Build.LEVEL_3;
    desk.offer(A, 4);
    submit("0");
    first = desk.award(A);
  }

  private void submit(String... names) {
    Stream.of(names).forEach(it -> desk.submit("k~" + it, keyed().build(), it));
  }

  /** Completes the first task as a worker that takes batches, and returns the next head. */
  private AwardedTask head() {
    desk.end(A, first, Outcome.SUCCESS, Bytes.EMPTY, ASKS);
    return desk.award(A);
  }

  /**
   * Reports a head with its batch. Each task appends its payload to the state, and returns that.
   */
  private void report(AwardedTask head) {
    String state = head.history().get(0).result().asUtf8() + head.content().payload().asUtf8();
    Bytes result = Bytes.utf8(state);
    List<StepCommand> requests = new ArrayList<>(List.of(store("note:key", state), ASKS));
    for (BatchedTask task : head.batch()) {
      state += task.content().payload().asUtf8();
      requests.add(store("note:batch:key:" + task.ticket(), state));
      requests.add(store("note:batch:result:" + task.ticket(), state));
    }
    desk.end(A, head, Outcome.SUCCESS, result, requests.toArray(StepCommand[]::new));
  }

  private static List<String> idsIn(AwardedTask head) {
    return head.batch().stream().map(BatchedTask::id).toList();
  }

  private String state() {
    return desk.state.keys().state("k").asUtf8();
  }

  @Test
  void oneEntryEndsABatchAndAwardsTheNextHead() {
    submit("a", "b", "c");
    AwardedTask head = head();
    assertEquals(List.of("k~b", "k~c"), idsIn(head));
    submit("d", "e");
    desk.entriesPerTurn = 1;
    report(head);
    AwardedTask next = desk.award(A);

    assertEquals("abc", state());
    assertEquals(List.of("k~d", List.of("k~e")), List.of(next.id(), idsIn(next)));
    TaskRecord ended = desk.view("k~b").record();
    assertEquals("ab", ended.end().orElseThrow().output().asUtf8());
    assertEquals(head.token() + 1, ended.award().orElseThrow().token());
  }

  @Test
  void theTasksOfABatchThatWasLostRunOneByOne() {
    submit("a", "b", "c");
    desk.giveBack(A, head());
    desk.pass(100);
    AwardedTask again = desk.award(A);
    assertEquals(List.of(), idsIn(again));
    report(again);
    assertEquals(List.of(), idsIn(desk.award(A)));
  }

  @Test
  void aWorkerThatDoesNotAskGetsNoBatch() {
    submit("a", "b", "c");
    desk.complete(A, head());
    assertEquals(List.of(), idsIn(desk.award(A)));
  }

  @Test
  void aBatchGrowsWithItsUseUpToItsBound() {
    IntStream.range(0, 320).forEach(i -> desk.submit("k~t" + i, keyed().build(), ""));
    List<Integer> sizes = new ArrayList<>();
    for (AwardedTask head = head(); sizes.size() < 4; head = desk.award(A)) {
      sizes.add(head.batch().size());
      report(head);
    }
    assertEquals(List.of(8, 24, 56, 100), sizes);
  }

  @Test
  void aBatchIsBoundedInBytes() {
    Stream.of("a", "b", "c", "d")
        .forEach(it -> desk.submit("k~" + it, keyed().build(), "x".repeat(30_000)));
    assertEquals(List.of("k~b", "k~c"), idsIn(head()));
  }

  static Stream<SpecBuilder> unusual() {
    return Stream.of(
        keyed().kind("other"),
        keyed().avoid("a"),
        keyed().tenant("acme", 1),
        keyed().limit(new Limit("one", 1, 0)),
        keyed().afterAny("k~done"));
  }

  @ParameterizedTest
  @MethodSource("unusual")
  void aTaskThatNeedsMoreThanItsKeyEndsTheBatch(SpecBuilder spec) {
    submit("done");
    desk.call(new Call.Cancel(desk.nextCall(), "k~done"));
    submit("a", "b");
    desk.submit("k~c", spec.build(), "c");
    submit("d");
    assertEquals(List.of("k~b"), idsIn(head()));
  }

  @Test
  void aHeadWithLittleTimeGetsNoBatch() {
    desk.submit("k~a", keyed().timeout(500).build(), "a");
    submit("b");
    assertEquals(List.of(), idsIn(head()));
  }

  @Test
  void aCancelDropsItsResultAndAllThatRestOnIt() {
    submit("a", "b", "c", "d");
    AwardedTask head = head();
    desk.call(new Call.Cancel(desk.nextCall(), "k~c"));
    report(head);
    assertEquals(List.of("ab", "k~d"), List.of(state(), desk.award(A).id()));
  }

  @Test
  void soDoesACancelThatIsNotCommittedYet() {
    submit("a", "b", "c", "d");
    AwardedTask head = head();
    desk.receive(new Call.Cancel(desk.nextCall(), "k~c"));
    report(head);
    assertEquals(List.of("ab", "k~d"), List.of(state(), desk.award(A).id()));
  }

  @Test
  void aSignalThatTheRunHasMissedDropsItsResult() {
    submit("a", "b");
    AwardedTask head = head();
    desk.receive(
        new ContentCall.Signal(desk.nextCall(), "k~b", "go", Optional.empty(), Bytes.EMPTY));
    report(head);
    assertEquals(List.of("a", "k~b"), List.of(state(), desk.award(A).id()));
  }

  @Test
  void aPauseDropsTheBatch() {
    submit("a", "b");
    AwardedTask head = head();
    desk.call(new OperatorCall.SetPaused(desk.nextCall(), "work", true));
    report(head);
    assertEquals("a", state());
  }

  @Test
  void aDeadlineThatHasPassedDropsItsResult() {
    submit("a");
    desk.submit("k~b", keyed().deadline(desk.now + 10).build(), "b");
    AwardedTask head = head();
    assertFalse(head.batch().isEmpty());
    desk.now += 10;
    report(head);
    assertEquals("a", state());
  }

  @Test
  void theNextLeaderTakesTheReportOnce() {
    submit("a", "b");
    AwardedTask head = head();
    desk.restart();
    desk.offer(A, 4);
    report(head);
    report(head);
    assertEquals("ab", state());
    assertTrue(desk.state.keys().head("k").isEmpty());
  }
}
