package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.KindRetention.Source;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.ended.Deletions;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.EndPlace;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the lists by which an export finds ended tasks. The simulation adds the faults. */
class EndListsTest {
  private static final long HOUR = 3_600_000;

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(64 << 20));
  private final List<String> deleted = new ArrayList<>();
  private long cursor;

  @BeforeEach
  void keepOrdersForAnHour() {
    desk.level = Build.LATEST_LEVEL;
    desk.call(
        new OperatorCall.SetRetention(
            desk.nextCall(), new KindRetention("order", Source.CODE, HOUR)));
  }

  private void run(String id, String kind, Outcome outcome) {
    desk.submit(id, spec().kind(kind).build(), "");
    desk.offer(A, 1, kind);
    AwardedTask award = desk.award(A);
    desk.offer(A, 0, kind);
    desk.end(A, award, outcome, "");
  }

  /** Goes on from the cursor, and returns the ids in alphabetical order. */
  private List<String> export(String... kinds) {
    desk.call(new ListCall.MarkEnds(desk.nextCall()));
    long to = ((Answer.EndMark) desk.answers.get(0)).steady();
    List<String> ids = new ArrayList<>();
    deleted.clear();
    for (Optional<EndPlace> next = Optional.of(EndPlace.FIRST); next.isPresent(); ) {
      desk.call(new ListCall.ListEnds(desk.nextCall(), Set.of(kinds), cursor, to, next.get()));
      Answer.Ends page = (Answer.Ends) desk.answers.get(0);
      assertTrue(page.tasks().size() <= 250);
      page.tasks().forEach(it -> ids.add(it.id()));
      page.deleted().forEach(it -> deleted.add(it.kind()));
      next = page.next();
    }
    cursor = to;
    return ids.stream().sorted().toList();
  }

  @Test
  void listsEachEndOnceWhereverTheTaskIsKept() {
    run("archived", "order", Outcome.SUCCESS);
    run("failed", "order", Outcome.FAILURE);
    run("on-page", "work", Outcome.SUCCESS);
    desk.submit("open");
    desk.pass(1);
    assertEquals(List.of("archived", "failed", "on-page"), export());
    assertEquals(List.of(), export());

    desk.retry("failed");
    desk.call(new Call.Cancel(desk.nextCall(), "failed"));
    desk.call(new Call.Cancel(desk.nextCall(), "open"));
    desk.restart();
    desk.pass(1);
    assertEquals(List.of("failed", "open"), export());
  }

  @Test
  void aTaskThatEndsInTheMillisecondOfAnExportComesWithTheNext() {
    run("b", "order", Outcome.SUCCESS);
    assertEquals(List.of(), export());
    run("a", "order", Outcome.SUCCESS);
    desk.pass(1);

    assertEquals(List.of("a", "b"), export());
  }

  @Test
  void pagesThroughManyEndsOfOneMillisecond() {
    List<String> ids = IntStream.range(1_000, 1_300).mapToObj(it -> "t" + it).toList();
    for (String id : ids) {
      desk.receive(
          new Call.Submit(
              desk.nextCall(),
              id,
              TaskContent.of(spec().kind("order").group("g").build(), Bytes.EMPTY),
              false));
    }
    desk.turn();
    desk.call(new Call.CancelGroup(desk.nextCall(), "g"));
    desk.pass(1);

    assertEquals(ids, export("order"));
  }

  @Test
  void saysWhichKindsHaveLostTasksSinceTheCursor() {
    run("exported", "order", Outcome.SUCCESS);
    desk.pass(1);
    export();
    run("on-page", "work", Outcome.SUCCESS);
    desk.pass(HOUR);
    assertEquals(List.of(), export());
    assertEquals(List.of("work"), deleted);

    run("too-old", "order", Outcome.SUCCESS);
    run("other", "work", Outcome.SUCCESS);
    desk.pass(HOUR);
    assertEquals(List.of(), export("order"));
    assertEquals(List.of("order"), deleted);

    run("by-operator", "order", Outcome.FAILURE);
    Repair delete = new Repair(Repair.Action.DELETE, "", "", "ada", 0, false, Bytes.EMPTY);
    desk.call(new OperatorCall.RepairTask(desk.nextCall(), "by-operator", delete));
    desk.pass(1);
    assertEquals(List.of(), export());
    assertEquals(List.of("order"), deleted);
  }

  @Test
  void theDeletionsOfVeryManyKindsShareOnePlace() {
    Deletions deletions = desk.state.ended().deletions();

    IntStream.rangeClosed(1, 1_100).forEach(it -> deletions.add("kind" + it, it));

    assertEquals(1_000, deletions.byKind().size());
    assertEquals(101, deletions.byKind().get(Deletions.ANY_KIND));
    assertEquals(102, deletions.byKind().get("kind102"));
  }
}
