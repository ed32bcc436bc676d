package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import dev.mesh.protocols.tasks.ledger.TenantUse;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TenantsTest {

  private static final WorkerId A = DeskFixture.A;

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1L << 40));
  private int submitted;

  private void submit(int count, String tenant, int weight, UnaryOperator<SpecBuilder> more) {
    for (int i = 0; i < count; i++) {
      TaskSpec spec = more.apply(DeskFixture.spec().tenant(tenant, weight)).build();
      desk.receive(
          new Call.Submit(
              desk.nextCall(),
              tenant + "-" + submitted++,
              TaskContent.of(spec, Bytes.EMPTY),
              false));
    }
    desk.turn();
  }

  private Optional<AwardedTask> claim(Optional<String> id) {
    long number = desk.nextCall();
    WorkerId program = new WorkerId(A.peer(), number, Optional.of("s"));
    desk.call(
        new WorkerCall.Claim(
            number,
            program,
            new WorkerCall.Wanted(Set.of("work", "other"), Set.of(), id, 1),
            0,
            false,
            false));
    return desk.claimed().stream().findFirst();
  }

  private void finish(AwardedTask task, Outcome how) {
    desk.call(
        new WorkerCall.Finish(
            desk.nextCall(), new Result(task.id(), task.token(), 0, how, Bytes.EMPTY)));
  }

  /** Runs the next task, and returns its tenant. */
  private String runNext() {
    desk.pass(1);
    AwardedTask task = claim(Optional.empty()).or(() -> claim(Optional.empty())).orElseThrow();
    finish(task, Outcome.SUCCESS);
    return task.id().substring(0, task.id().indexOf('-'));
  }

  private String run(int count) {
    return Stream.generate(this::runNext).limit(count).collect(Collectors.joining());
  }

  /** The oracle only counts: while a tenant waits, no other starts more than its share of tasks. */
  @Test
  void aWaitingTenantSeesAtMostOneRoundOfEachOther() {
    Seeds.run(10, seed -> new TenantsTest().drawRounds(new SeededRandom(seed)));
  }

  private long drawRounds(SeededRandom draws) {
    int tenants = 2 + draws.below(6);
    int[] weights =
        IntStream.range(0, tenants).map(any -> draws.pick(List.of(1, 1, 2, 5, 100))).toArray();
    int[] waiting = new int[tenants];
    int[][] passedBy = new int[tenants][tenants];
    StringBuilder order = new StringBuilder();
    for (int step = 0; step < 400; step++) {
      int tenant = draws.below(tenants);
      if (waiting[tenant] == 0 || draws.chance(2)) {
        int count = tenant < 2 ? 1 + draws.below(300) : 1; // two floods, and closed loops
        submit(count, "" + tenant, weights[tenant], it -> it);
        waiting[tenant] += count;
      } else if (draws.chance(1)) {
        desk.restart();
      }
      int started = Integer.parseInt(runNext());
      order.append(started);
      waiting[started]--;
      Arrays.fill(passedBy[started], 0);
      for (int other = 0; other < tenants; other++) {
        if (other != started && waiting[other] > 0) {
          // A tenant that has just had a turn may see the ends of two rounds.
          assertTrue(
              ++passedBy[other][started] <= 2 * weights[started],
              "%d starves in %s".formatted(other, order));
        }
      }
    }
    return order.toString().hashCode();
  }

  @Test
  void floodsShareByWeightAndANewcomerWaitsForOneRound() {
    submit(5_000, "a", 1, it -> it);
    submit(5_000, "b", 3, it -> it);
    desk.restart();
    assertEquals("abbbabbba", run(9));
    long reads = desk.disk.reads;
    submit(1, "c", 1, it -> it);
    assertEquals("bbbcabbb", run(8));
    assertTrue(desk.disk.reads - reads < 300, "the leader reads only the head of the line");
  }

  @Test
  void aFloodOfOneKindDoesNotHoldBackAnotherKind() {
    submit(100, "a", 1, it -> it);
    desk.pass(1_000);
    submit(1, "b", 1, it -> it.kind("other"));
    assertEquals("aba", run(3));
  }

  @Test
  void delayedTasksGetTheirRoundsWhenTheyAreDue() {
    submit(100, "a", 1, it -> it.notBefore(desk.now + 1_000));
    assertEquals(Optional.empty(), claim(Optional.empty()));
    desk.pass(1_000);
    submit(2, "b", 1, it -> it);
    assertEquals("ababa", run(5));
  }

  @Test
  void aCancelledFloodLeavesNoDebt() {
    submit(100, "a", 1, it -> it.group("flood"));
    submit(100, "b", 1, it -> it);
    desk.call(new Call.CancelGroup(desk.nextCall(), "flood"));
    submit(2, "a", 1, it -> it);
    assertEquals("babab", run(5));
  }

  @Test
  void aClaimByIdDoesNotMoveTheLineOn() {
    submit(100, "a", 1, it -> it);
    assertEquals("a-99", claim(Optional.of("a-99")).orElseThrow().id());
    submit(1, "b", 1, it -> it);
    assertEquals("aba", run(3));
  }

  @Test
  void aSharedLimitServesTenantsInRounds() {
    Limit api = new Limit("api", 1, 0);
    submit(100, "a", 1, it -> it.limit(api));
    submit(2, "b", 1, it -> it.limit(api));
    assertEquals("ababa", run(5));
  }

  @Test
  void aFullCapHoldsBackNoOtherTenant() {
    Limit api = new Limit("api", 2, 0);
    submit(100, "a", 1, it -> it.firstLimits(new Limit("cap-a", 1, 0)).limit(api));
    claim(Optional.empty());
    assertEquals("a-0", claim(Optional.empty()).orElseThrow().id());
    submit(3, "b", 1, it -> it.firstLimits(new Limit("cap-b", 1, 0)).limit(api));
    assertEquals("bbb", run(3));
    assertEquals("it waits for a permit of limit 'cap-a'", desk.view("a-1").why().orElseThrow());
  }

  @Test
  void aFloodLeavesRoomOnTheDiskForOtherTenants() {
    DeskFixture small = new DeskFixture(DeskFixture.settings(100_000));
    for (int i = 0; small.answers.stream().noneMatch(Answer.Refused.class::isInstance); i++) {
      small.submit("a-" + i, DeskFixture.spec().tenant("a", 1).build(), "");
    }
    assertTrue(
        ((Answer.Refused) small.answers.get(0)).message().contains("tenant 'a' fill its share"));
    small.submit("b-0", DeskFixture.spec().tenant("b", 1).build(), "");
    assertInstanceOf(Answer.Taken.class, small.answers.get(0));
    small.call(new KeyCall.GetBacklogs(small.nextCall()));
    assertEquals(
        List.of("a", "b"),
        ((Answer.Backlogs) small.answers.get(0))
            .tenants().stream().map(TenantUse::tenant).toList());
  }
}
