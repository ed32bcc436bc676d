package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Cases beyond {@link FairnessTest}: many starts at once, other kinds and other ledgers. */
class LanesTest {
  private final ProgramFixture program = new ProgramFixture();
  private final DeskFixture desk = program.desk;
  private int submitted;

  LanesTest() {
    desk.level = Build.LEVEL_3;
  }

  private void submit(int count, String name, SpecBuilder spec) {
    for (int i = 0; i < count; i++) {
      TaskContent content = TaskContent.of(spec.build(), Bytes.EMPTY);
      desk.receive(new Call.Submit(desk.nextCall(), name + "-" + submitted++, content, false));
    }
    desk.turn();
  }

  private List<AwardedTask> claim(int max) {
    long number = desk.nextCall();
    WorkerId worker = new WorkerId(A.peer(), number, Optional.of("s"));
    WorkerCall.Wanted wanted =
        new WorkerCall.Wanted(Set.of("work", "other"), Set.of(), Optional.empty(), max);
    desk.call(new WorkerCall.Claim(number, worker, wanted, 0, false, false));
    return desk.claimed();
  }

  /** Runs tasks in batches, and returns the first letters of their ids. */
  private String run(int batches, int size) {
    StringBuilder order = new StringBuilder();
    for (int i = 0; i < batches; i++) {
      desk.pass(1);
      for (AwardedTask task : claim(size)) {
        order.append(task.id().charAt(0));
        program.report(task, Outcome.SUCCESS);
      }
    }
    return order.toString();
  }

  private static int count(String order, char name) {
    return (int) order.chars().filter(it -> it == name).count();
  }

  @Test
  void batchesAreSharedByWeightWithTheTasksWithoutATenant() {
    submit(2_000, "p", spec());
    submit(2_000, "a", spec().tenant("a", 1).priority(100));
    submit(2_000, "b", spec().tenant("b", 3));
    run(3, 100);
    String order = run(10, 100);
    assertEquals(1_000, order.length());
    assertEquals(200, count(order, 'p'), 10);
    assertEquals(600, count(order, 'b'), 10);
  }

  @Test
  void aTenantGetsItsTurnsBesideTheFloodsOfOtherKinds() {
    submit(100, "p", spec().kind("other"));
    submit(100, "a", spec().kind("other").tenant("a", 1));
    desk.pass(60_000);
    submit(100, "b", spec().tenant("b", 1));
    assertEquals(10, count(run(30, 1), 'b'), 1);
  }

  @Test
  void anUrgentTaskGoesAheadOfItsTenantsManyLanesAndAFloodOfThemDoesNot() {
    for (int customer = 0; customer < 100; customer++) {
      submit(1, "a", spec().tenant("a", 1).limit(new Limit("customer" + customer, 1, 0)));
    }
    submit(400, "b", spec().tenant("b", 1));
    run(4, 1);
    submit(1, "u", spec().tenant("a", 1).priority(1).limit(new Limit("customer99", 1, 0)));
    assertEquals(1, count(run(3, 1), 'u'));
    submit(100, "u", spec().tenant("a", 1).priority(1));
    desk.restart();
    assertEquals(200, count(run(400, 1), 'b'), 5);
  }

  @Test
  void allShareARateInRounds() {
    Limit rate = new Limit("rate", 1, 100);
    submit(100, "p", spec().limit(rate));
    submit(100, "a", spec().limit(rate).tenant("a", 1));
    submit(100, "b", spec().limit(rate).tenant("b", 2));
    StringBuilder order = new StringBuilder();
    while (order.length() < 40) {
      desk.pass(100);
      order.append(run(1, 1));
    }
    assertEquals(10, count(order.toString(), 'p'), 2);
    assertEquals(20, count(order.toString(), 'b'), 2);
  }

  @Test
  void theBacklogOfLevel2GoesOn() {
    desk.level = Build.LEVEL_2;
    submit(20, "a", spec().tenant("a", 1));
    submit(
        20,
        "b",
        spec().tenant("b", 1).firstLimits(new Limit("own", 1, 0)).limit(new Limit("all", 2, 0)));
    run(5, 1);
    desk.level = Build.LEVEL_3;
    submit(20, "a", spec().tenant("a", 1));
    submit(
        20,
        "b",
        spec().tenant("b", 1).firstLimits(new Limit("own", 1, 0)).limit(new Limit("all", 2, 0)));
    desk.restart();
    assertEquals(75, run(100, 1).length());
  }

  @Test
  void aClaimByIdReachesATaskFarBehind() {
    submit(
        100,
        "a",
        spec().tenant("a", 1).firstLimits(new Limit("own", 1, 0)).limit(new Limit("all", 2, 0)));
    assertEquals("a-99", program.claim("a-99").id());
    assertEquals(Optional.empty(), program.tryClaim("a-98"));
    assertEquals(
        Optional.of("limit 'own' is reached: at most 1 at the same time"), desk.view("a-98").why());
  }

  @Test
  void aTaskGetsTwoLimitsThatAreNeverFreeAtTheSameTime() {
    Limit left = new Limit("left", 1, 0);
    Limit right = new Limit("right", 1, 0);
    submit(100, "l", spec().limit(left).tenant("l", 1));
    submit(100, "r", spec().limit(right).tenant("r", 1));
    Deque<AwardedTask> running = new ArrayDeque<>(claim(2));
    submit(1, "both", spec().firstLimits(left).limit(right).tenant("both", 1));
    for (int starts = 0; !running.getLast().id().startsWith("both"); starts++) {
      assertTrue(starts < 20, "the task starves");
      desk.pass(10);
      program.report(running.remove(), Outcome.SUCCESS);
      running.addAll(claim(1));
    }
  }

  @Test
  void aThrottledTenantLeavesTheSharedLimitOfAnotherLedgerToOthers() {
    LedgerPair pair = new LedgerPair(LedgerBounds.DEFAULT);
    pair.level = Build.LEVEL_3;
    pair.first.offer(10, "work");
    pair.second.offer(10, "work");
    Limit shared = pair.second.limit(2, 0);
    Limit rate = pair.first.limit(1, 60_000);
    for (int i = 0; i < 10; i++) {
      pair.first.submit("free" + i, spec().tenant("free", 1).firstLimits(shared).limit(rate));
    }
    pair.first.end(pair.held().get(0), Outcome.SUCCESS, "");
    List<String> paid =
        Stream.of("paid1", "paid2")
            .map(it -> pair.first.submit(it, spec().tenant("paid", 1).limit(shared)))
            .toList();
    pair.pass(500);
    pair.pass(500);
    assertEquals(paid, pair.held());
  }

  @Test
  void aWokenTaskStartsBeforeYoungerOnesThatHaveWokenEarlier() {
    desk.submit("old");
    program.await(program.claim("old"), "signal:go");
    desk.pass(1);
    submit(3, "p", spec());
    desk.pass(1);
    desk.submit("first");
    desk.submitAfter("young", "first");
    desk.pass(1);
    program.report(program.claim("first"), Outcome.SUCCESS);
    desk.pass(1);
    program.signal("old", "go", "1");
    assertEquals("opppy", run(5, 1));
  }
}
