package dev.mesh.protocols.tasks.worker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Performance;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.Orders.StepId;
import dev.mesh.protocols.tasks.messages.TaskCodec;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WorkerTest {
  private static final WorkerId SELF = new WorkerId(new PeerId("a"), 1);
  private final Worker worker = new Worker(SELF, 1, 10_000, 1);

  /** The awards (tasks assigned to this worker) that the handlers have not started. */
  private final Set<AwardId> queue = new HashSet<>();

  private long ordered;
  private long knownBid = 1;

  private static AwardedTask award(String id, long token) {
    Bytes requirement = new Requirement("zip", Set.of(), Requirement.Way.AUCTION).toBytes();
    TaskSpec spec =
        new TaskSpec(
            requirement,
            0,
            0,
            0,
            Long.MAX_VALUE,
            Predecessors.NONE,
            Optional.empty(),
            Optional.empty());
    TaskContent content = TaskContent.of(spec, Bytes.EMPTY);
    return new AwardedTask(id, token, 1, 0, content, List.of(), false, Optional.empty(), 0);
  }

  private List<AwardId> order(
      List<AwardedTask> awards, List<AwardId> confirmed, List<AwardId> recalled) {
    ordered += awards.size();
    Orders orders =
        new Orders(
            SELF.incarnation(),
            ordered,
            knownBid,
            awards,
            confirmed,
            List.of(),
            List.of(),
            recalled);
    return worker.receive(0, orders, queue::remove, 0);
  }

  /** Hands all new awards to the handlers, and starts one. */
  private void start(String id, long token) {
    worker.takeAwards().forEach(it -> queue.add(new AwardId(it.id(), it.token())));
    assertTrue(queue.remove(new AwardId(id, token)));
    worker.started(new AwardId(id, token), 1, 1);
  }

  private void order(AwardedTask... awards) {
    order(List.of(awards), List.of(), List.of());
  }

  @Test
  void handsEachAwardToTheHandlersOnce() {
    order(award("x", 1), award("y", 2));
    order(award("x", 1));
    assertEquals(List.of(award("x", 1), award("y", 2)), worker.takeAwards());
    order(award("y", 2));
    assertEquals(List.of(), worker.takeAwards());
  }

  @Test
  void doesNotHandOutAnAwardThatWasRevokedBefore() {
    order(award("x", 1));
    assertEquals(List.of(), order(List.of(award("x", 2)), List.of(), List.of()));
    assertEquals(List.of(award("x", 2)), worker.takeAwards());
    assertEquals(1, worker.waiting());
  }

  @Test
  void repeatsAStepUntilItIsStored() {
    AwardId run = new AwardId("x", 1);
    order(award("x", 1));
    start("x", 1);
    worker.stepped(run, List.of(new StepCommand.Store("charge", Bytes.utf8("paid"))), 0);
    assertEquals(List.of(Outcome.STEP), reportedOutcomes(0));
    assertEquals(List.of(), reportedOutcomes(500));
    assertEquals(List.of(Outcome.STEP), reportedOutcomes(1_000));
    confirmStep(run, "charge");
    assertEquals(List.of(), reportedOutcomes(3_000));
  }

  private void confirmStep(AwardId run, String step) {
    List<StepId> stored = List.of(new StepId(run, step, 0));
    worker.receive(
        0,
        new Orders(
            SELF.incarnation(), ordered, 1, List.of(), List.of(), stored, List.of(), List.of()),
        queue::remove,
        0);
  }

  @Test
  void reportsOnceThatAStoppedRunHadBegunItsFirstStep() {
    order(award("x", 1));
    start("x", 1);
    worker.giveBack();
    worker.ended(
        new Result("x", 1, 0, Outcome.STEP, Bytes.EMPTY, List.of(StepCommand.Store.BEGUN)), 0, 0);
    assertEquals(List.of(Outcome.STEP), reportedOutcomes(0));
    assertEquals(List.of(), reportedOutcomes(3_000));
  }

  @Test
  void reportsTheUseOfStepsAgainIfAnUnconfirmedResultIsRevoked() {
    StepCommand step = new StepCommand.Store("charge", Bytes.EMPTY);
    List<StepCommand> begun = List.of(StepCommand.Store.BEGUN);
    assertEquals(List.of(), commandsAfterRevoke(1, Outcome.SUCCESS));
    assertEquals(begun, commandsAfterRevoke(2, Outcome.SUCCESS, step));
    assertEquals(begun, commandsAfterRevoke(3, Outcome.SUSPENDED));
    assertEquals(
        List.of(StepCommand.Store.EXACT),
        commandsAfterRevoke(4, Outcome.SUCCESS, StepCommand.Store.EXACT, step));
  }

  /** Ends a run, loses the report of its result, and revokes the award. */
  private List<StepCommand> commandsAfterRevoke(
      long token, Outcome outcome, StepCommand... commands) {
    order(award("x", token));
    start("x", token);
    worker.ended(new Result("x", token, 0, outcome, Bytes.EMPTY, List.of(commands)), 0, 0);
    assertEquals(List.of(outcome), reportedOutcomes(0));
    List<AwardId> revoked = List.of(new AwardId("x", token));
    Orders orders =
        new Orders(
            SELF.incarnation(), ordered, 1, List.of(), List.of(), List.of(), revoked, List.of());
    worker.receive(0, orders, queue::remove, 0);
    return worker.report(0, 0).orElseThrow().results().stream()
        .flatMap(it -> it.commands().stream())
        .toList();
  }

  private List<Outcome> reportedOutcomes(long now) {
    worker.tick(now);
    return worker.report(0, now).stream()
        .flatMap(report -> report.results().stream())
        .map(WorkerReport.Result::outcome)
        .toList();
  }

  @Test
  void ignoresOrdersForAnEarlierIncarnation() {
    long before = SELF.incarnation() - 1;
    List<AwardedTask> awards = List.of(award("x", 1));
    worker.receive(
        0,
        new Orders(before, 5, 9, awards, List.of(), List.of(), List.of(), List.of()),
        queue::remove,
        0);
    order(award("y", 2));
    assertEquals(List.of(award("y", 2)), worker.takeAwards());
  }

  @Test
  void reportsARunningTaskAgainInCaseTheAnswerWasLost() {
    order(award("x", 1));
    start("x", 1);
    worker.tick(100);
    assertEquals(1, worker.report(0, 100).orElseThrow().running().size());
    worker.tick(200);
    assertEquals(List.of(), worker.report(0, 200).orElseThrow().running());
    worker.tick(3_200);
    assertEquals(1, worker.report(0, 3_200).orElseThrow().running().size());
  }

  @Test
  void repeatsAResultUntilItIsConfirmed() {
    order(award("x", 1));
    start("x", 1);
    worker.ended(new Result("x", 1, 0, Outcome.SUCCESS, Bytes.EMPTY), 0, 0);
    assertEquals(1, worker.report(0, 0).orElseThrow().results().size());
    worker.tick(1_000);
    assertEquals(1, worker.report(0, 1_000).orElseThrow().results().size());
    worker.leaderChanged(0, 1_001);
    WorkerReport repeated = worker.report(0, 1_001).orElseThrow();
    assertEquals(1, repeated.results().size());
    knownBid = repeated.bid().orElseThrow().number();
    order(List.of(), List.of(new AwardId("x", 1)), List.of());
    worker.tick(3_000);
    assertTrue(worker.report(0, 3_000).filter(it -> !it.results().isEmpty()).isEmpty());
    assertTrue(worker.isIdle());
  }

  @Test
  void aNewerAwardStopsTheEarlierRunOfTheSameTask() {
    order(award("x", 1));
    start("x", 1);
    assertEquals(List.of(new AwardId("x", 1)), order(List.of(award("x", 2)), List.of(), List.of()));
  }

  @Test
  void returnsARecalledTaskUnlessItHasStarted() {
    order(award("x", 1), award("y", 2));
    start("x", 1);
    order(List.of(), List.of(), List.of(new AwardId("x", 1), new AwardId("y", 2)));
    WorkerReport report = worker.report(0, 0).orElseThrow();
    assertEquals(List.of("y"), report.returned().stream().map(it -> it.id()).toList());
  }

  @Test
  void aStoppingPeerReturnsOpenTasksAndRefusesNewOnes() {
    order(award("x", 1), award("y", 2));
    start("x", 1);
    assertEquals(Set.of(new AwardId("x", 1), new AwardId("y", 2)), Set.copyOf(worker.giveBack()));
    order(award("z", 3));
    WorkerReport report = worker.report(0, 0).orElseThrow();
    assertEquals(
        List.of("x", "y", "z"), report.returned().stream().map(it -> it.id()).sorted().toList());
  }

  @Test
  void givesOneRunningTaskBackOnlyWhenItStops() {
    order(award("x", 1));
    start("x", 1);
    AwardId run = new AwardId("x", 1);
    assertEquals(List.of(), worker.giveBackIfStopping(run));
    worker.finish(queue::remove);
    assertEquals(List.of(run), worker.giveBackIfStopping(run));
    worker.ended(new Result("x", 1, 0, Outcome.FAILURE, Bytes.EMPTY), 0, 0);
    WorkerReport report = worker.report(0, 0).orElseThrow();
    assertEquals(List.of("x"), report.returned().stream().map(it -> it.id()).toList());
    assertEquals(List.of(), report.results());
    assertTrue(worker.hasFinished());
  }

  @Test
  void givesBackATaskWhoseRunHasEndedBetweenTwoSteps() {
    order(award("x", 1));
    start("x", 1);
    worker.finish(queue::remove);
    worker.ended(new Result("x", 1, 0, Outcome.STEP, Bytes.EMPTY), 0, 0);
    assertEquals("x", worker.report(0, 0).orElseThrow().returned().get(0).id());
    assertTrue(worker.hasFinished());
  }

  @Test
  void finishesItsRunningTaskAndReturnsTheOthers() {
    order(award("running", 1), award("queued", 2));
    start("running", 1);
    order(award("arrived", 3));
    worker.finish(queue::remove);
    order(award("late", 4));
    assertEquals(List.of(), worker.takeAwards());
    assertEquals(
        List.of("arrived", "late", "queued"),
        worker.report(0, 0).orElseThrow().returned().stream().map(it -> it.id()).sorted().toList());

    worker.ended(new Result("running", 1, 0, Outcome.SUCCESS, Bytes.EMPTY), 0, 0);
    assertFalse(worker.hasFinished(), "the result may still get lost");
    order(List.of(), List.of(new AwardId("running", 1)), List.of());
    assertTrue(worker.hasFinished());
    assertEquals(0, worker.waiting());
  }

  @Test
  void returnsTasksToTheNewLeaderIfTheOldOneWasNotTold() {
    order(award("x", 1));
    worker.giveBack();
    worker.leaderChanged(0, 0);
    WorkerReport report = worker.report(0, 0).orElseThrow();
    assertEquals(List.of("x"), report.returned().stream().map(it -> it.id()).toList());
  }

  @Test
  void aStoppingPeerOffersNoSlotsAtOnce() {
    worker.offer(Set.of("work"), Set.of(), true, 1);
    assertEquals(1, worker.report(0, 0).flatMap(WorkerReport::bid).orElseThrow().slots());
    worker.giveBack();
    assertEquals(0, worker.report(0, 1).flatMap(WorkerReport::bid).orElseThrow().slots());
    worker.offer(Set.of("work"), Set.of(), true, 0.5);
    assertEquals(0, worker.report(0, 2).flatMap(WorkerReport::bid).orElseThrow().slots());
  }

  @Test
  void namesItsShardsInEveryLaterBid() {
    worker.updateShards(Set.of(0, 127));
    worker.offer(Set.of("work"), Set.of(), true, 0.5);
    BinaryWriter out = new BinaryWriter(64);
    TaskCodec.write(worker.report(0, 0).orElseThrow(), out);
    WorkerReport received = TaskCodec.readReport(new BinaryReader(out.done()));
    assertEquals(Set.of(0, 127), received.bid().orElseThrow().shards());
  }

  @Test
  void offersALongerQueueForShorterTasks() {
    int usual = offeredQueue();
    for (int i = 0; i < 50; i++) {
      order(award("t" + i, i));
      start("t" + i, i);
      worker.ended(new Result("t" + i, i, 0, Outcome.SUCCESS, Bytes.EMPTY), 100_000, 0);
    }
    assertTrue(offeredQueue() > usual);
    for (int i = 50; i < 100; i++) {
      order(award("t" + i, i));
      start("t" + i, i);
      worker.ended(new Result("t" + i, i, 0, Outcome.SUCCESS, Bytes.EMPTY), 1_000_000_000, 0);
    }
    assertEquals(0, offeredQueue());
  }

  private int offeredQueue() {
    worker.offer(Set.of("work"), Set.of(), true, 1);
    worker.leaderChanged(0, 0);
    return worker.report(0, 0).flatMap(WorkerReport::bid).orElseThrow().queue();
  }

  @Test
  void reportsThatItHasRoomAgainAfterItWasFull() {
    order(award("x", 1), award("y", 2));
    start("x", 1);
    worker.report(0, 0);
    worker.ended(new Result("x", 1, 0, Outcome.SUCCESS, Bytes.EMPTY), 0, 0);
    assertEquals(Optional.of(1), worker.report(0, 0).map(WorkerReport::held));
  }

  private void run(String id, Outcome outcome, long millis) {
    order(award(id, 1));
    start(id, 1);
    worker.ended(new Result(id, 1, 0, outcome, Bytes.EMPTY), millis * 1_000_000, 0);
  }

  /** Returns the bid after a tick, as another peer would read it. */
  private WorkerReport.StandingBid bidAt(long now) {
    worker.tick(now);
    BinaryWriter out = new BinaryWriter(256);
    TaskCodec.write(worker.report(0, now).orElseThrow(), out);
    return TaskCodec.readReport(new BinaryReader(out.done())).bid().orElseThrow();
  }

  @Test
  void bidsWithItsPerformanceUntilTheRunsAreOld() {
    run("x", Outcome.SUCCESS, 40);
    run("y", Outcome.FAILURE, 1);
    run("z", Outcome.SUSPENDED, 1);
    assertEquals(
        Map.of("zip", new Performance(0.875, OptionalDouble.of(40))), bidAt(100).performance());
    assertEquals(Map.of(), bidAt(PerformanceByKind.FORGET_AFTER_MILLIS).performance());
  }

  @Test
  void adaptsItsQueueAtTheNextTick() {
    IntStream.range(0, 50).forEach(i -> run("short-" + i, Outcome.SUCCESS, 1));
    assertEquals(16, bidAt(100).queue());
    run("long", Outcome.SUCCESS, 1_000);
    assertEquals(0, bidAt(200).queue());
  }

  @Test
  void withdrawsItsQueueWhileLongRunsTakeAllSlots() {
    order(award("endless", 1));
    start("endless", 1);
    worker.leaderChanged(0, 1);
    assertEquals(1, bidAt(50).queue());
    assertEquals(0, bidAt(200).queue());
  }

  @Test
  void reportsATaskToItsOwnLedgerAndItsWholeLoadToEveryLedger() {
    Worker shared = new Worker(SELF, 1, 10_000, 2);
    List<AwardedTask> awards = List.of(award("x", 1), award("y", 2));
    shared.receive(1, orders(awards), queue::remove, 0);
    shared.receive(0, orders(List.of()), queue::remove, 0);
    shared.tick(0);
    assertEquals(2, shared.report(0, 0).orElseThrow().held());

    shared.started(new AwardId("x", 1), 1_700_000_000_000L, 5);
    shared.ended(new Result("x", 1, 0, Outcome.SUCCESS, Bytes.EMPTY), 1, 6);
    WorkerReport hasRoomAgain = shared.report(0, 6).orElseThrow();
    assertEquals(1, hasRoomAgain.held());
    assertEquals(List.of(), hasRoomAgain.results());
    assertEquals(0, hasRoomAgain.awardsSeen());
    assertEquals(
        1_700_000_000_000L, shared.report(1, 6).orElseThrow().results().get(0).startedAt());

    shared.leaderChanged(0, 7);
    assertEquals(List.of(), shared.report(0, 7).orElseThrow().running());
    assertEquals(Optional.empty(), shared.report(1, 7));
  }

  private static Orders orders(List<AwardedTask> awards) {
    return new Orders(
        SELF.incarnation(), awards.size(), 1, awards, List.of(), List.of(), List.of(), List.of());
  }
}
