package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.B;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.Score;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.TryNote;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.TaskCodec;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.StandingBid;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The single rules of the auction. {@code AuctionSimulationTest} has them all together. */
class MarketTest extends MarketFixture {
  private String holderOf(String id) {
    return desk.view(id).record().award().orElseThrow().worker().peer().value();
  }

  private List<String> fates(String id) {
    return ((Answer.Bids) programs.call(new WorkerCall.GetBids(desk.nextCall(), id)))
        .bids().stream().map(it -> it.worker().name() + " " + it.fate()).toList();
  }

  private Answer drain(String name, boolean isDrained) {
    return programs.call(new WorkerCall.SetDrained(desk.nextCall(), name, isDrained));
  }

  /** Sends a claim for some kinds, and returns the slots that the program is then shown with. */
  private int slotsAfterClaim(int slots, String... kinds) {
    long number = desk.nextCall();
    WorkerId id = new WorkerId(new PeerId("many"), number, Optional.of(session));
    WorkerCall.Wanted wanted =
        new WorkerCall.Wanted(Set.of(kinds), Set.of(), Optional.empty(), slots);
    desk.call(
        new WorkerCall.Bid(
            new WorkerCall.Claim(number, id, wanted, 0, false, false),
            new WorkerCall.Load(slots, 50, "0a1b2c3d")));
    return workers().workers().get(0).slots();
  }

  @Test
  void kindsKeepTheirOwnSlotsWhileTheyShareAClaim() {
    slotsAfterClaim(4, "a");
    slotsAfterClaim(4, "b");
    for (int i = 0; i < 3; i++) {
      desk.pass(40_000);
      assertEquals(8, slotsAfterClaim(4, "a", "b"));
    }
    assertEquals(5, slotsAfterClaim(5, "a", "b"));
  }

  @Test
  void aPoolCountsOnceIfItGrowsOrAsksForSomeOfItsKinds() {
    slotsAfterClaim(1, "a");
    desk.submit("t");
    assertEquals(1, slotsAfterClaim(1, "a", "b", "work"));
    assertEquals(1, slotsAfterClaim(1, "b"));
  }

  @Test
  void aPreferredCapabilityOutbidsAnIdlePeerAndAnOlderClaim() {
    desk.offer(A, 4);
    claim("plain", 9_000);
    claim("gpu", 9_000, "gpu");
    desk.submit("t", spec().needs("gpu:preferred").build(), "");
    assertEquals(List.of("gpu WON", "a FREE", "plain FREE"), fates("t"));
    Answer.Bids bids = (Answer.Bids) programs.call(new WorkerCall.GetBids(desk.nextCall(), "t"));
    assertEquals(new Score(0.4, 0.3, 0.2, 0.05), bids.bids().get(0).score());
  }

  @Test
  void aRetryWaitsAMomentForAnotherWorkerAndHoldsUpNoOtherTask() {
    start("busy", "long", spec());
    programs.report(start("flaky", "t", spec().retries(1)), Outcome.FAILURE);
    desk.pass(200);
    assertEquals("next", start("flaky", "next", spec()).id());
    assertEquals(List.of(), claim("flaky", 9_000));
    assertTrue(fates("t").contains("flaky FAILED_HERE"));
    desk.pass(2_000);
    assertEquals("t", desk.claimed().get(0).id());
  }

  @Test
  void aRestSparesClaimsByIdHashPlacementAndTheLastCapableWorker() {
    start("busy", "long", spec());
    failFive("broken", Outcome.FAILURE, "gpu");
    desk.submit("t");
    assertEquals(List.of(), claim("broken", 0, "gpu"));
    assertTrue(desk.view("t").why().orElseThrow().startsWith("the mesh rests broken@"));
    assertEquals("gpu", start("broken", "gpu", spec().needs("gpu"), "gpu").id());
    assertEquals("hash", start("broken", "hash", spec().placed(Requirement.Way.HASH), "gpu").id());
    long number = desk.nextCall();
    desk.call(
        new WorkerCall.Claim(
            number,
            new WorkerId(new PeerId("broken"), number, Optional.of("of broken")),
            new WorkerCall.Wanted(Set.of(), Set.of(), Optional.of("t"), 1),
            0,
            false,
            false));
    assertEquals("broken", holderOf("t"));
  }

  @Test
  void tooManyLinesCountOnlyTheOldestTaskOfEachRequirement() {
    desk.submit("oldest", spec().needs("c0").priority(-1).build(), "");
    desk.pass(1_000);
    for (int i = 0; i < 10_000; i++) {
      desk.submit("t" + i, spec().needs("c" + i / 100).priority(i % 100).build(), "");
    }
    List<Demand> demands = workers().demands();
    assertEquals(100, demands.size());
    assertTrue(demands.stream().allMatch(it -> it.due() == 1 && it.isAtLeast()));
    assertEquals(1_000, demands.get(0).oldestWaitMillis());
  }

  @Test
  void aRestEndsWhenNobodyStandsIn() {
    start("busy", "long", spec());
    failFive("broken", Outcome.FAILURE);
    assertEquals(
        new WorkerView.Kind("work", 0, 5, 5, WorkerView.Health.RESTING, "disk full"),
        workers().workers().get(0).kinds().get(0));
    drain("busy", true);
    assertEquals("t", start("broken", "t", spec()).id());
    assertFalse(workers().toString().contains("RESTING"));
  }

  @Test
  void permanentFailuresRestNobody() {
    start("busy", "long", spec());
    failFive("strict", Outcome.PERMANENT_FAILURE);
    assertEquals("t", start("strict", "t", spec()).id());
  }

  @Test
  void aTaskThatHasNotStartedLeavesAHotPeerForAColdProgram() {
    StandingBid hot =
        new StandingBid(1, Set.of("work"), Set.of(), 8, 0, 0.1, Map.of(), Set.of(), Map.of(), 90);
    WorkerReport report =
        new WorkerReport(B, Optional.of(hot), 0, 0, List.of(), List.of(), List.of());
    BinaryWriter out = new BinaryWriter(64);
    TaskCodec.write(report, out);
    desk.receive(BinaryReader.readWhole(out.done(), TaskCodec::readReport));
    desk.submit("t");
    AwardedTask task = desk.award(B);
    claim("cold", 9_000, 10);
    desk.runs(B, task, false);
    assertEquals(1, desk.orders.get(B.peer()).recalled().size());
    desk.giveBack(B, task);
    desk.pass(100);
    assertEquals(List.of("cold WON", "b HOT"), fates("t"));
  }

  /** Returns the number of recalls of a task that waits at a peer, after a program has asked. */
  private int recallsAfter(Runnable ask, int queue) {
    StandingBid bid = new StandingBid(1, Set.of("work"), Set.of(), 1, queue, 1, Map.of());
    desk.receive(new WorkerReport(B, Optional.of(bid), 0, 0, List.of(), List.of(), List.of()));
    desk.submit("t");
    AwardedTask task = desk.award(B);
    ask.run();
    desk.runs(B, task, false, 2);
    return desk.orders.values().stream().mapToInt(it -> it.recalled().size()).sum();
  }

  @Test
  void aTaskThatWaitsBehindLongOnesLeavesForAProgramThatPolls() {
    assertEquals(1, recallsAfter(() -> claim("polling", 0), 0));
  }

  @Test
  void aTaskThatWaitsBehindLongOnesLeavesForAProgramThatWatches() {
    assertEquals(1, recallsAfter(() -> watch("watching"), 0));
  }

  @Test
  void aTaskStaysAtAPeerThatWouldQueueItAgainBeforeTheNextPoll() {
    assertEquals(0, recallsAfter(() -> claim("polling", 0), 1));
  }

  @Test
  void aDrainOutlastsTheLeaderAndTheSession() {
    claim("old", 0);
    drain(workers().workers().get(0).id().text(), true);
    desk.restart();
    session = "next of ";
    desk.submit("t");
    assertEquals(List.of(), claim("old", 9_000));
    assertTrue(desk.view("t").why().orElseThrow().contains("is drained: old@"));
    drain("old", false);
    assertEquals("old", holderOf("t"));
  }

  @Test
  void refusesTooManyDrains() {
    IntStream.range(0, 1_000)
        .forEach(it -> assertInstanceOf(Answer.Taken.class, drain("w" + it, true)));
    assertInstanceOf(Answer.Refused.class, drain("more", true));
  }

  @Test
  void showsTheDemandAndTheReasonsByCapability() {
    start("cpu", "t1", spec());
    desk.submit("t2");
    desk.submit("t3", spec().needs("gpu").build(), "");
    desk.submit("later", spec().notBefore(desk.now + 9_000).build(), "");
    desk.pass(500);
    assertEquals(
        List.of(
            new Demand(
                "work",
                List.of(),
                1,
                1,
                false,
                500,
                1,
                1,
                "worker cpu, the only one that can run it, is busy"),
            new Demand(
                "work",
                List.of("gpu"),
                0,
                1,
                false,
                500,
                0,
                0,
                "no worker with a handler offers its capabilities; the best is cpu, which lacks gpu")),
        workers().demands());
    assertEquals(WaitCode.BUSY_WORKERS, desk.view("t2").waitCode());
  }

  @Test
  void level3GetsNoCodeThatItsPeersCannotRead() {
    desk.level = Build.LEVEL_3;
    start("cpu", "t1", spec());
    desk.submit("t2");
    assertEquals(WaitCode.NO_HANDLER, desk.view("t2").waitCode());
  }

  @Test
  void theDemandHasAllTasksOfTenantsButNotThoseThatALimitHoldsBack() {
    for (int i = 0; i < 200; i++) {
      desk.submit("t" + i, spec().tenant("acme", 1).build(), "");
      desk.submit("l" + i, "capped", new Limit("api", 3, 0));
    }
    assertEquals(
        List.of(3L, 200L),
        Answer.Workers.merge(List.of(workers())).demands().stream()
            .map(Demand::neededSlots)
            .toList());
  }

  @Test
  void aTaskThatReturnsToItsCacheKeepsItsTurnForAPermit() {
    Limit one = new Limit("one", 1, 0);
    AwardedTask run = start("keeper", "cached", spec().limit(one));
    programs.await(
        run,
        "sleep:1",
        new StepCommand.StartTimer("sleep:1", 100, ""),
        new StepCommand.Store("note:cached", Bytes.utf8("0")));
    AwardedTask between = start("other", "between", spec().limit(one));
    desk.pass(200);
    desk.submit("later", spec().limit(one).needs("gpu").build(), "");
    claim("best", 9_000, 0, "gpu");
    claim("keeper", 9_000);
    programs.report(between, Outcome.SUCCESS);
    assertEquals("cached", desk.claimed().get(0).id());
  }

  @Test
  void aPeerWithALowReputationGetsFewerTasks() {
    desk.reputation = 0.2;
    desk.offer(A, 4);
    desk.complete(A, desk.start("first"));
    desk.reputation = 0.5;
    desk.offer(B, 4);
    for (int i = 0; i < 4; i++) {
      desk.submit("t" + i);
      assertEquals("b", holderOf("t" + i));
      desk.complete(B, desk.state.awardOf(desk.view("t" + i).record()));
    }
  }

  /** Lets a worker ask twice a second, and returns the seconds until a task has completed. */
  private int secondsUntilDone(String name, String last) {
    for (int turn = 0; turn < 400; turn++) {
      for (List<AwardedTask> got = claim(name, 0); !got.isEmpty(); got = claim(name, 0)) {
        programs.report(
            got.get(0), got.get(0).id().startsWith("bad") ? Outcome.FAILURE : Outcome.SUCCESS);
        assertFalse(workers().toString().contains("FAILING"));
        if (got.get(0).id().equals(last)) {
          return turn / 2;
        }
      }
      desk.pass(500);
    }
    throw new AssertionError(last + " starves");
  }

  @Test
  void retriesBringAHealedWorkerBackWhileTheOtherIsBusy() {
    start("busy", "long", spec());
    for (int i = 0; i < 5; i++) {
      programs.report(start("healed", "t" + i, spec().retries(3)), Outcome.FAILURE);
    }
    assertEquals(10, secondsUntilDone("healed", "t4"));
  }

  @Test
  void badTasksPassAsProbesAndRaiseNoAlertWhileTheOtherIsBusy() {
    start("busy", "long", spec());
    IntStream.range(0, 15).forEach(it -> desk.submit("bad" + it, spec().retries(3).build(), ""));
    desk.submit("good");
    assertTrue(secondsUntilDone("sound", "good") < 200);
  }

  @Test
  void aRetryNearItsDeadlineTakesAnyWorker() {
    start("busy", "long", spec());
    programs.report(
        start("flaky", "t", spec().retries(1).deadline(desk.now + 1_500)), Outcome.FAILURE);
    assertEquals(0, secondsUntilDone("flaky", "t"));
  }

  @Test
  void aWorkerThatPollsStandsInBetweenItsClaims() {
    claim("poller", 0);
    desk.pass(8_000);
    IntStream.range(0, 5).forEach(it -> claim("poller", 0));
    desk.pass(7_000);
    failFive("broken", Outcome.FAILURE);
    assertTrue(workers().toString().contains("RESTING"));
  }

  @Test
  void aDrainedProgramWithoutTasksGetsNoneByItsId() {
    desk.submit("t");
    drain("program", true);
    assertEquals(Optional.empty(), programs.tryClaim("t"));
  }

  @Test
  void aNewLeaderKnowsOfBusyPrograms() {
    start("busy", "long", spec());
    desk.restart();
    desk.submit("t");
    assertEquals(WaitCode.BUSY_WORKERS, desk.view("t").waitCode());
    assertEquals(1, workers().demands().get(0).workers());
    drain("busy", true);
    assertEquals(0, workers().demands().get(0).workers());
  }

  @Test
  void theDemandObeysAllLimitsOfATask() {
    for (int i = 0; i < 20; i++) {
      desk.submit(
          "t" + i,
          spec().firstLimits(new Limit("all", 2, 0)).limit(new Limit("own" + i, 5, 0)).build(),
          "");
    }
    assertEquals(2, workers().demands().get(0).neededSlots());
  }

  @Test
  void aRestEndsWhenTheOthersFailToo() {
    claim("second", 0);
    failFive("first", Outcome.FAILURE);
    assertTrue(workers().toString().contains("RESTING"));
    failFive("second", Outcome.FAILURE);
    assertFalse(workers().toString().contains("RESTING"));
  }

  @Test
  void oneResultEndsTheRestOfANameThatProgramsMayShare() {
    start("busy", "long", spec());
    IntStream.range(0, 6).forEach(it -> desk.submit("t" + it));
    long number = desk.nextCall();
    desk.call(
        new WorkerCall.Claim(
            number,
            new WorkerId(new PeerId("team"), number, Optional.of("once")),
            new WorkerCall.Wanted(Set.of("work"), Set.of(), Optional.empty(), 6),
            0,
            true,
            false));
    List<AwardedTask> runs = desk.claimed();
    runs.subList(0, 5).forEach(it -> programs.report(it, Outcome.FAILURE));
    assertTrue(workers().toString().contains("RESTING"));
    programs.report(runs.get(5), Outcome.SUCCESS);
    assertFalse(workers().toString().contains("RESTING"));
  }

  @Test
  void aLongLineIsCountedBesideManyShortOnes() {
    IntStream.range(0, 300)
        .forEach(it -> desk.submit("t" + it, spec().kind(it < 200 ? "a" : "k" + it).build(), ""));
    assertEquals(300, workers().demands().stream().mapToLong(Demand::due).sum());
  }

  @Test
  void aBusyWorkerStandsInForAnHour() {
    start("busy", "long", spec());
    desk.pass(3_599_000);
    failFive("broken", Outcome.FAILURE);
    assertTrue(workers().toString().contains("RESTING"));
    desk.pass(1_000);
    IntStream.range(0, 40).forEach(it -> desk.submit("bad" + it));
    desk.submit("good");
    assertEquals(0, secondsUntilDone("broken", "good"));
  }

  @Test
  void aBusyWorkerStandsInUntilTheTimeOutOfItsTask() {
    start("busy", "long", spec().timeout(36_000_000));
    desk.pass(35_000_000);
    failFive("broken", Outcome.FAILURE);
    assertTrue(workers().toString().contains("RESTING"));
  }

  @Test
  void aWorkerThatHasStoppedAskingIsNotCalledBusy() {
    claim("gone", 0);
    desk.pass(10_000);
    desk.submit("t");
    assertTrue(desk.view("t").why().orElseThrow().contains("has stopped asking"));
  }

  @Test
  void aWorkersOwnWordCountsInsteadOfItsEntries() {
    desk.level = Build.LATEST_LEVEL;
    StepCommand caught = new StepCommand.Store("failed:pay", Bytes.EMPTY);
    programs.report(start("old", "a", spec()), Outcome.SUCCESS, caught);
    programs.report(start("new", "b", spec()), Outcome.SUCCESS, caught, TryNote.NONE.toCommand());
    AwardedTask run = start("new", "c", spec());
    programs.report(run, Outcome.STEP, caught);
    programs.report(run, Outcome.PERMANENT_FAILURE, TryNote.failed("no route", false).toCommand());
    assertEquals(
        List.of(
            new WorkerView.Kind(
                "work", 0, 1, 1, WorkerView.Health.WORKING, "step 'pay' has failed"),
            new WorkerView.Kind("work", 0, 1, 1, WorkerView.Health.WORKING, "no route")),
        workers().workers().stream().map(it -> it.kinds().get(0)).toList());
    assertEquals(List.of(), programs.entries("c", "note:try"));
  }

  private boolean hasCrashLoop() {
    return workers().toString().contains("CRASHING");
  }

  @Test
  void workersThatAreKilledOneAfterTheOtherAreNoCrashLoop() {
    desk.level = Build.LATEST_LEVEL;
    IntStream.range(0, 5).forEach(it -> start("w" + it, "t" + it, spec()));
    for (int i = 0; i < 5; i++) {
      desk.pass(10_000);
      desk.desk.sessionsEnded(Set.of("of w" + i));
    }
    assertFalse(hasCrashLoop());
  }

  @Test
  void aCrashLoopShowsFromItsThirdLossUntilTenMinutesAfterItsLast() {
    desk.level = Build.LATEST_LEVEL;
    desk.submit("t");
    for (int i = 0; i < 3; i++) {
      assertFalse(hasCrashLoop());
      assertEquals(1, claim("w" + i, 0).size());
      desk.pass(10_000);
      desk.desk.sessionsEnded(Set.of("of w" + i));
      desk.turn();
      desk.pass(100);
    }
    assertTrue(hasCrashLoop());
    desk.pass(600_000);
    assertFalse(hasCrashLoop());
  }

  @Test
  void afterNineCrashesATaskKeepsToTheWorkerAtWhichItHasOnlyFailed() {
    desk.level = Build.LATEST_LEVEL;
    programs.report(start("sound", "t", spec().retries(3)), Outcome.FAILURE);
    AwardedTask other = start("sound", "other", spec());
    for (int i = 0; i < 9; i++) {
      desk.pass(1_000);
      assertEquals(1, claim("w" + i, 0).size());
      desk.desk.sessionsEnded(Set.of("of w" + i));
      desk.turn();
    }
    desk.pass(60_000);
    assertEquals(List.of(), claim("w9", 0));

    programs.report(other, Outcome.SUCCESS);
    programs.report(claim("sound", 0).get(0), Outcome.FAILURE);
    other = start("sound", "another", spec());
    desk.pass(60_000);
    assertEquals(List.of(), claim("w10", 0));

    programs.report(other, Outcome.SUCCESS);
    assertEquals("t", claim("sound", 0).get(0).id());
  }

  @Test
  void aTaskWithALimitRetriesAtOnceAndItsSuccessClearsTheWorker() {
    start("busy", "long", spec());
    for (int i = 0; i < 10; i++) {
      programs.report(
          start("polls", "t" + i, spec().retries(1).limit(new Limit("one", 1, 0))),
          Outcome.FAILURE);
      assertEquals(0, secondsUntilDone("polls", "t" + i));
    }
  }
}
