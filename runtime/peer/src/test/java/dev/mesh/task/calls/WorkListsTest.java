package dev.mesh.task.calls;

import static dev.mesh.protocols.tasks.ledger.TaskGroup.EMPTY;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.TaskCodec;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.task.TaskGroup;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WorkListsTest {
  private static final List<Answer> LEDGERS =
      List.of(
          new Answer.Groups(1, Map.of("a", EMPTY.plusOpen(1), "b", EMPTY, "d", EMPTY.plusOpen(1))),
          new Answer.Groups(2, Map.of("a", EMPTY.plusOpen(2), "c", EMPTY.plusOpen(4))));

  @Test
  void addsUpTheLedgersAndGoesOnAfterAForgottenGroup() {
    assertEquals(
        new WorkLists.GroupPage(List.of(new TaskGroup("a", 3, 0, 0, 0, 0)), Optional.of("b")),
        WorkLists.merge(LEDGERS, 2));
    assertEquals(Optional.empty(), WorkLists.merge(LEDGERS, 4).after());
  }

  @Test
  void findsOpenGroupsAcrossPagesAndSaysWhereTheSearchHasStopped() {
    assertEquals("[b, c, e] Optional.empty", searchOpen(5, 3));
    assertEquals("[b] Optional[b]", searchOpen(1, 3));
    assertEquals("[b, c] Optional[c]", searchOpen(2, 3));
    assertEquals("[b, c] Optional[d]", searchOpen(5, 2));
  }

  private static String searchOpen(int limit, int pagesToRead) {
    Map<String, WorkLists.GroupPage> pages =
        Map.of(
            "",
                new WorkLists.GroupPage(
                    List.of(group("a", 0), group("b", 1), group("c", 2)), Optional.of("c")),
            "c", new WorkLists.GroupPage(List.of(group("d", 0)), Optional.of("d")),
            "d", new WorkLists.GroupPage(List.of(group("e", 1)), Optional.empty()));
    WorkLists.GroupPage found =
        WorkLists.searchOpen(
                after -> CompletableFuture.completedStage(pages.get(after)),
                "",
                limit,
                pagesToRead * WorkLists.MAX_GROUPS)
            .toCompletableFuture()
            .join();
    return found.groups().stream().map(TaskGroup::name).toList() + " " + found.after();
  }

  private static TaskGroup group(String name, int open) {
    return new TaskGroup(name, open, 1, 0, 0, 0);
  }

  @Test
  void callsAndAnswersSurviveTheirBinaryForm() {
    for (Call call :
        List.of(
            new ListCall.ListGroups(1, "a", "b", 2), new WorkerCall.ListHeld(1, Set.of("s"), 2))) {
      BinaryWriter out = new BinaryWriter(64);
      TaskCodec.write(call, out);
      assertEquals(call, TaskCodec.readCall(new BinaryReader(out.done())));
    }
    BinaryWriter out = new BinaryWriter(64);
    TaskCodec.write(LEDGERS.get(0), 2, out);
    assertEquals(LEDGERS.get(0), TaskCodec.readAnswer(new BinaryReader(out.done())));
  }
}
