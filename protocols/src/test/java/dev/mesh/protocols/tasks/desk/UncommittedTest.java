package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.child;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests calls that meet changes which the log has not committed yet. */
class UncommittedTest {
  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1L << 32));

  private void receive(String id, int payloadBytes) {
    TaskContent content =
        TaskContent.of(spec().group("g").build(), Bytes.wrap(new byte[payloadBytes]));
    desk.receive(new Call.Submit(desk.nextCall(), id, content, false));
  }

  private WorkerCall.Claim claim(String session) {
    long number = desk.nextCall();
    WorkerId worker = new WorkerId(new PeerId(session), number, Optional.of(session));
    return new WorkerCall.Claim(
        number,
        worker,
        new WorkerCall.Wanted(Set.of("work"), Set.of(), Optional.empty(), 1),
        10_000,
        true,
        false);
  }

  private long waiting() {
    return desk.state.kinds().get("work", Counter.WAITING);
  }

  @Test
  void anEntryThatTheLogRefusesIsOfferedAgainInItsPlace() {
    receive("a", 300_000);
    receive("b", 0);

    desk.refuseEntry();
    desk.pass(0);

    assertEquals(2, desk.answers.size());
    assertTrue(
        desk.state.openTask("a").orElseThrow().order()
            < desk.state.openTask("b").orElseThrow().order());
  }

  @Test
  void aCongestedLogTakesNoMoreTasksButAnswersReads() {
    IntStream.range(0, 300).forEach(i -> receive("t" + i, 1 << 18));
    desk.receive(new Call.Get(desk.nextCall(), "unknown", 0));

    desk.pass(0);

    assertEquals(192, waiting(), "48 MiB");
    assertEquals(193, desk.answers.size());
  }

  @Test
  void anIdThatIsSubmittedInTwoEntriesAndThenAgainMakesOneTask() {
    receive("t", 300_000);
    receive("t", 300_000);
    desk.entriesPerTurn = 1;
    desk.pass(0);
    receive("t", 300_000);

    desk.entriesPerTurn = Integer.MAX_VALUE;
    desk.pass(0);

    assertEquals(1, waiting());
    assertEquals(1, desk.state.group("g").orElseThrow().open());
  }

  @Test
  void aSubmissionDoesNotDoubleAnUncommittedChild() {
    desk.offer(A, 1);
    AwardedTask parent = desk.start("p");
    desk.entriesPerTurn = 0;
    desk.store(parent, List.of(child("c", spec(), 0)));
    receive("p:c", 0);

    desk.entriesPerTurn = Integer.MAX_VALUE;
    desk.pass(0);

    assertEquals(2, desk.state.kinds().of("work").open());
    assertTrue(desk.state.find("p:c").orElseThrow().ties().owner().isPresent());
  }

  @Test
  void aClaimWhoseTaskEndsBeforeTheAwardGetsTheNextTask() {
    desk.submit("cancelled");
    desk.receive(new Call.Cancel(desk.nextCall(), "cancelled"));
    desk.call(claim("script"));
    assertEquals(List.of(), desk.claimed());

    desk.submit("next");

    assertEquals(List.of("next"), desk.claimed().stream().map(AwardedTask::id).toList());
  }

  @Test
  void theTimeOutOfOneAttemptDoesNotEndTheNext() {
    desk.offer(A, 1);
    desk.submit("t", spec().timeout(5_000).retries(2).backoff(Duration.ofMillis(1)).build(), "");
    AwardedTask first = desk.award(A);
    desk.runs(A, first, true);
    desk.end(A, first, Outcome.FAILURE, "");
    desk.pass(1_000);
    AwardedTask second = desk.award(A);
    desk.runs(A, second, true);

    desk.pass(4_999);
    assertTrue(desk.state.heldTask("t").orElseThrow().record().accepts(second.token()));
    desk.pass(1);
    assertEquals(2, desk.state.openTask("t").orElseThrow().tries().failures());
  }

  @Test
  void theCancelOfAGroupSparesALaterTaskOfIt() {
    desk.offer(A, 1);
    AwardedTask failing = desk.start("failing");
    IntStream.range(0, 1_000).forEach(i -> receive("t" + i, 0));
    desk.pass(0);
    desk.entriesPerTurn = 1;
    desk.call(new Call.CancelGroup(desk.nextCall(), "g"));
    desk.submit("z", spec().group("g").after("failing").build(), "");
    desk.end(A, failing, Outcome.FAILURE, "");

    desk.entriesPerTurn = Integer.MAX_VALUE;
    desk.pass(0);

    assertEquals(1_000, desk.state.group("g").orElseThrow().cancelled());
    assertEquals(Call.Phase.FAILED, desk.view("z").phase());
  }
}
