package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.ListCall.Filter;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.values.TagIndex;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lists tasks by several tags, with and without the rows of pairs. */
@Tag("lane2")
class TagListsTest {
  private static final Map<String, String> BOTH = Map.of("a", "1", "b", "1");

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(64 << 20));

  @Test
  void readsNoRowForTwoTagsThatAlternate() {
    desk.level = Build.LEVEL_3;
    alternate("t", 1_000);
    desk.checkpoint();
    desk.disk.reads = 0;
    Answer.Listed answer = list(filter(false), BOTH);
    assertEquals(List.of(), answer.tasks());
    assertFalse(answer.isCut());
    assertEquals(0, desk.disk.reads);
  }

  @Test
  void findsOlderTasksAndThoseWithManyTagsInOneOrder() {
    submit("old", BOTH);
    submit("old-ended", BOTH);
    desk.checkpoint();
    assertEquals(0, desk.disk.size(Table.TAG_PAIRS));
    desk.level = Build.LEVEL_3;
    Map<String, String> many = new TreeMap<>(BOTH);
    while (many.size() < TagIndex.MAX_PAIRED) {
      many.put("n" + many.size(), "1");
    }
    submit("most", many);
    Map<String, String> more = new TreeMap<>(many);
    more.put("z", "1");
    submit("more", more);
    submit("new", BOTH);
    submit("other", Map.of("a", "1", "b", "2"));
    LedgerEntry entry = new LedgerEntry(0);
    entry.add(new Change.End("old-ended", 0, new End(Status.FAILED, Bytes.EMPTY, 0, desk.now)));
    desk.state.apply(entry.toBytes(desk.state.stamp(), LedgerId.ONLY));
    desk.restart();
    assertEquals(List.of("old", "old-ended", "most", "more", "new"), readAll(BOTH, false));
    assertEquals(List.of("new", "more", "most", "old-ended", "old"), readAll(BOTH, true));
    assertEquals(List.of("most", "more"), readAll(many, false));
    assertEquals(List.of("more"), readAll(more, false));
    assertEquals(List.of("other"), readAll(Map.of("b", "2"), false));
  }

  @Test
  void aCutAmongOlderTasksHoldsBackLaterTasksWithPairs() {
    alternate("t", 14_000);
    submit("old", BOTH);
    desk.level = Build.LEVEL_3;
    submit("new", BOTH);
    Answer.Listed first = list(filter(false), BOTH);
    assertTrue(first.isCut());
    assertEquals(List.of(), first.tasks());
    assertEquals(List.of("old", "new"), readAll(BOTH, false));
  }

  @Test
  void findsNoTaskByATagThatItsHandlerHasRemoved() {
    desk.level = Build.LEVEL_4;
    submit("t", BOTH);
    LedgerEntry entry = new LedgerEntry(0);
    entry.add(new Change.Award("t", new WorkerId(DeskFixture.CALLER, 1, Optional.empty())));
    entry.add(
        new Change.CarryOut(
            "t",
            1,
            List.of(
                new StepCommand.Store("note:tag:c", Bytes.utf8("1")),
                new StepCommand.Store("note:untag:c", Bytes.EMPTY),
                new StepCommand.Store("note:untag:a", Bytes.EMPTY))));
    desk.state.apply(entry.toBytes(desk.state.stamp(), LedgerId.ONLY), Build.LEVEL_4, List.of());
    desk.restart();
    assertEquals(Map.of("b", "1"), desk.view("t").record().content().readTags().all());
    assertEquals(List.of(), readAll(Map.of("a", "1"), false));
    assertEquals(List.of("t"), readAll(Map.of("b", "1"), false));
  }

  private void alternate(String prefix, int tasks) {
    for (int i = 0; i < tasks; i++) {
      submit(prefix + i, Map.of(i % 2 == 0 ? "a" : "b", "1"));
    }
  }

  private void submit(String id, Map<String, String> tags) {
    desk.jump(1);
    desk.submit(id, DeskFixture.spec().build().with(Tags.of(tags)), "");
  }

  private static Filter filter(boolean newestFirst) {
    ListCall.ByTime byTime =
        new ListCall.ByTime(Optional.empty(), 0, Long.MAX_VALUE, newestFirst, 0);
    return new Filter(
        Optional.empty(), 10, Optional.empty(), Optional.empty(), Optional.of(byTime));
  }

  private Answer.Listed list(Filter filter, Map<String, String> tags) {
    desk.call(new ListCall.FindTasks(desk.nextCall(), filter, tags, false));
    return (Answer.Listed) desk.answers.get(0);
  }

  private List<String> readAll(Map<String, String> tags, boolean newestFirst) {
    List<String> ids = new ArrayList<>();
    for (Optional<Filter> next = Optional.of(filter(newestFirst)); next.isPresent(); ) {
      Filter filter = next.get();
      Answer.Listed part = list(filter, tags);
      part.tasks().forEach(it -> ids.add(it.record().id()));
      next = part.cutAfter().map(it -> filter.following(it, filter.limit()));
    }
    return ids;
  }
}
