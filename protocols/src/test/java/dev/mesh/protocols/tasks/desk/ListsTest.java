package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.ListCall.Filter;
import dev.mesh.protocols.tasks.messages.ListKey;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares lists, read page by page, with what a filter picks from all tasks. */
class ListsTest {
  private static final List<String> KINDS = List.of("work", "mail", "rare");

  @Test
  void pagesAddUpToAllMatchingTasksInOrder() {
    Seeds.run(4, seed -> compare(new SeededRandom(seed)));
  }

  private static long compare(SeededRandom draws) {
    DeskFixture desk = new DeskFixture(DeskFixture.settings(64 << 20));
    long began = desk.now;
    List<TaskView> all = fill(desk, draws).stream().map(desk::view).toList();
    for (int i = 0; i < 150; i++) {
      Filter filter = filter(draws, began);
      List<String> expected =
          all.stream()
              .filter(filter::accepts)
              .map(it -> ListKey.of(it.record()))
              .sorted(filter.order())
              .map(ListKey::id)
              .toList();
      assertEquals(expected, readAll(desk, filter), filter::toString);
    }
    return all.size();
  }

  private static Set<String> fill(DeskFixture desk, SeededRandom draws) {
    Set<String> ids = new TreeSet<>();
    for (int i = 0; i < 400; i++) {
      String id = draws.pick(List.of("", "order-of-a-customer-", "o")) + draws.below(100_000);
      SpecBuilder spec = DeskFixture.spec().kind(draws.pick(KINDS));
      ids.add(id);
      desk.submit(
          id,
          (draws.chance(40) ? spec.group("g" + draws.below(2)) : spec).build(),
          "x".repeat(draws.below(3_000)));
      LedgerEntry entry = new LedgerEntry(0);
      String other = draws.pick(List.copyOf(ids));
      int what = draws.below(10);
      if (what == 0) {
        entry.add(
            new Change.Award(
                other, new WorkerId(new PeerId("program"), 1, Optional.of("session"))));
      } else if (what == 1) {
        entry.add(new Change.Reopen(other));
      } else {
        entry.add(
            new Change.End(
                other, 0, new End(draws.pick(List.of(Status.values())), Bytes.EMPTY, 0, desk.now)));
      }
      desk.state.apply(entry.toBytes(desk.state.stamp(), LedgerId.ONLY));
      desk.pass(draws.below(2));
      if (draws.chance(2)) {
        desk.restart();
      }
    }
    return ids;
  }

  private static Filter filter(SeededRandom draws, long began) {
    ListCall.ByTime byTime =
        new ListCall.ByTime(
            Optional.of(draws.pick(KINDS)).filter(any -> draws.chance(50)),
            draws.chance(50) ? began + draws.below(100) : 0,
            draws.chance(50) ? began + draws.below(200) : Long.MAX_VALUE,
            draws.chance(50),
            0);
    boolean isByTime = draws.chance(50);
    List<String> prefixes = List.of("", "", "o", "o1", "order-of-a-customer-4", "7", "99", "p");
    return new Filter(
        Optional.of(draws.pick(List.of(Phase.values()))).filter(any -> draws.chance(60)),
        1 + draws.below(40),
        Optional.empty(),
        Optional.of("g" + draws.below(3)).filter(any -> draws.chance(40)),
        draws.pick(prefixes),
        Optional.of(byTime).filter(any -> isByTime));
  }

  private static List<String> readAll(DeskFixture desk, Filter first) {
    List<String> ids = new ArrayList<>();
    for (Filter filter = first; ; ) {
      desk.call(new ListCall.ListTasks(desk.nextCall(), filter));
      Answer.Listed answer = assertInstanceOf(Answer.Listed.class, desk.answers.get(0));
      List<TaskView> page = answer.tasks();
      page.forEach(task -> ids.add(task.record().id()));
      if (page.size() < filter.limit() && answer.cutAfter().isEmpty()) {
        return ids;
      }
      ListKey last =
          answer.cutAfter().orElseGet(() -> ListKey.of(page.get(page.size() - 1).record()));
      filter = filter.following(last, filter.limit());
    }
  }

  @Test
  void cutsASearchByTimeThatSkipsManyIdsAndGoesOnWithoutLoss() {
    DeskFixture desk = new DeskFixture(DeskFixture.settings(64 << 20));
    List<String> wanted = new ArrayList<>(submit(desk, "job-a", 600));
    submit(desk, "other", 23_000);
    wanted.addAll(submit(desk, "job-b", 600));
    desk.restart();

    for (boolean newestFirst : List.of(false, true)) {
      ListCall.ByTime byTime =
          new ListCall.ByTime(Optional.empty(), 0, Long.MAX_VALUE, newestFirst, 0);
      Filter jobs =
          new Filter(
              Optional.empty(),
              400,
              Optional.empty(),
              Optional.empty(),
              "job-",
              Optional.of(byTime));
      assertEquals(wanted, readAll(desk, jobs));

      ListKey beforeTheGap = ListKey.of(desk.view(wanted.get(599)).record());
      desk.call(new ListCall.ListTasks(desk.nextCall(), jobs.following(beforeTheGap, 400)));
      Answer.Listed cut = assertInstanceOf(Answer.Listed.class, desk.answers.get(0));
      assertEquals(List.of(), cut.tasks());
      assertTrue(cut.cutAfter().orElseThrow().id().startsWith("other"));
      Collections.reverse(wanted);
    }
  }

  /** Submits tasks of two kinds in one millisecond, and returns their ids in order. */
  private static List<String> submit(DeskFixture desk, String prefix, int count) {
    List<TaskContent> contents =
        Stream.of("work", "mail")
            .map(it -> TaskContent.of(DeskFixture.spec().kind(it).build(), Bytes.EMPTY))
            .toList();
    List<String> ids = IntStream.range(0, count).mapToObj(i -> prefix + (100_000 + i)).toList();
    for (int i = 0; i < count; i++) {
      desk.receive(new Call.Submit(desk.nextCall(), ids.get(i), contents.get(i % 2), false));
    }
    desk.pass(0);
    desk.pass(1);
    return ids;
  }

  @Test
  void readsOnlyThePagesThatItNeeds() {
    DeskFixture desk = new DeskFixture(DeskFixture.settings(64 << 20));
    for (int i = 0; i < 500; i++) {
      desk.submit("order-" + (1_000 + i), DeskFixture.spec().build(), "x".repeat(1_000));
      desk.call(new Call.Cancel(desk.nextCall(), "order-" + (1_000 + i)));
    }
    desk.restart();
    assertEquals(9, desk.disk.size(Table.PAGES));
    long before = desk.disk.reads;

    desk.call(
        new ListCall.ListTasks(
            0, new Filter(Optional.empty(), 5, Optional.of("order-1100"), Optional.empty())));

    assertEquals("order-1101", ((Answer.Listed) desk.answers.get(0)).tasks().get(0).record().id());
    assertTrue(desk.disk.reads - before <= 2);

    before = desk.disk.reads;
    assertEquals(List.of("order-1100"), readAll(desk, startingWith("order-1100")));
    assertEquals(List.of(), readAll(desk, startingWith("order-1100:")));
    assertEquals(List.of(), readAll(desk, startingWith("invoice")));
    assertTrue(desk.disk.reads - before <= 2);
  }

  @Test
  void countsTheAwardedTasksUntilTheyStart() {
    DeskFixture desk = new DeskFixture();
    desk.offer(DeskFixture.A, 1);
    desk.submit("t");
    AwardedTask award = desk.award(DeskFixture.A);
    assertEquals(1, desk.counts("work").awarded());

    desk.runs(DeskFixture.A, award, true);
    assertEquals(0, desk.counts("work").awarded());
  }

  private static Filter startingWith(String prefix) {
    return new Filter(
        Optional.empty(), 500, Optional.empty(), Optional.empty(), prefix, Optional.empty());
  }
}
