package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.FoundGroup;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Answer.Refused;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TaskGroupWaitersTest {
  private final DeskFixture desk = new DeskFixture();

  private void await(long millis) {
    desk.call(new Call.GetGroup(desk.nextCall(), "g", millis));
  }

  private TaskGroup answer() {
    return assertInstanceOf(FoundGroup.class, desk.answers.get(0)).group();
  }

  @Test
  void answersWhenTheLastTaskOfTheGroupHasEnded() {
    desk.offer(A, 1);
    desk.submitToGroup("a", "g");
    AwardedTask a = desk.award(A);
    desk.submitToGroup("b", "g");
    await(60_000);
    desk.end(A, a, Outcome.SUCCESS, "");
    assertEquals(List.of(), desk.answers);
    desk.end(A, desk.award(A), Outcome.FAILURE, "");
    assertEquals(0, answer().open());
    assertEquals(1, answer().completed());
    assertEquals(1, answer().failed());
  }

  @Test
  void answersAfterTheWaitWhileTasksAreOpen() {
    desk.submitToGroup("a", "g");
    await(1_000);
    desk.pass(999);
    assertEquals(List.of(), desk.answers);
    desk.pass(1);
    assertEquals(1, answer().open());
  }

  @Test
  void cancelsOnlyTheOpenTasksOfTheGroup() {
    desk.submitToGroup("a", "g");
    desk.submitToGroup("b", "g");
    desk.submitToGroup("other", "h");
    desk.call(new Call.CancelGroup(desk.nextCall(), "g"));
    assertEquals(2, answer().cancelled());
    assertEquals(1, desk.state.kinds().openTasks());
  }

  @Test
  void listsStoredAndNewGroupsByPrefixInPages() {
    List.of("a", "job-1", "job-3").forEach(name -> desk.submitToGroup(name, name));
    desk.checkpoint();
    List.of("job", "job-2", "k").forEach(name -> desk.submitToGroup(name, name));
    assertEquals(Set.of("job", "job-1", "job-2"), list("job", "", 3));
    assertEquals(Set.of("job-3"), list("job", "job-2", 3));
    assertEquals(Set.of(), list("job", "k", 3));
    assertEquals(6, list("", "", 10).size());
  }

  private Set<String> list(String prefix, String after, int limit) {
    desk.call(new ListCall.ListGroups(desk.nextCall(), prefix, after, limit));
    return assertInstanceOf(Answer.Groups.class, desk.answers.get(0)).groups().keySet();
  }

  @Test
  void forgetsAGroupWithItsLastTask() {
    desk.submitToGroup("a", "g");
    desk.call(new Call.CancelGroup(desk.nextCall(), "g"));
    desk.checkpoint();
    desk.pass(DeskFixture.SETTINGS.retentionMillis() - 1);
    await(0);
    assertEquals(1, answer().cancelled());
    desk.pass(2);
    await(0);
    assertEquals(Reason.NOT_FOUND, assertInstanceOf(Refused.class, desk.answers.get(0)).reason());
  }
}
