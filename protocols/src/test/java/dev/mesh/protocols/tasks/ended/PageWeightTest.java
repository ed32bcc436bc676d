package dev.mesh.protocols.tasks.ended;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.ledger.Tries.Note;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Stored logs name pages and digests that these numbers have produced, so they never change. */
class PageWeightTest {
  private static final PeerId PEER = new PeerId("peer");
  private static final TaskSpec SPEC =
      new TaskSpec(
          new Requirement("work", Set.of(), Requirement.Way.AUCTION).toBytes(),
          0,
          0,
          0,
          Long.MAX_VALUE,
          Predecessors.NONE,
          Optional.of(new Limit("key", 2, 1_000)),
          Optional.empty());

  private static TaskRecord ended(String id, int outputBytes) {
    WorkerId worker = new WorkerId(PEER, 1, Optional.of("session"));
    return new TaskRecord(
        id,
        TaskContent.of(SPEC, Bytes.utf8("payload")),
        0,
        1,
        Optional.of(new Award(worker, 1, 1, 1, Award.State.HELD)),
        new Tries(1, 0, 0, List.of(new Note(1, PEER, 1, "\u00fcbel"))),
        new History(
            List.of(new HistoryEntry("step", 1, Bytes.utf8("result"), "peer")),
            Optional.of(History.Wait.forTask("wait", "child")),
            1),
        Optional.of(new End(Status.FAILED, Bytes.wrap(new byte[outputBytes]), 1, 2)));
  }

  @Test
  void weighsEveryPartOfARecord() {

    assertEquals(302, PageWeight.of(ended("t", 10)));
  }

  @Test
  void aRestoredPageClosesAfterTheSameTask() {
    BufferedRows rows = new BufferedRows(new MemoryRows());
    EndedTasks running =
        new EndedTasks(rows, EndedTasks.Bounds.EMPTY, LedgerBounds.DEFAULT.pageWeight());
    running.add(ended("a", 40_000), "work", 2);
    EndedTasks restored = new EndedTasks(rows, running.store(), LedgerBounds.DEFAULT.pageWeight());

    for (EndedTasks replica : List.of(running, restored)) {
      replica.add(ended("b", 24_951), "work", 2);
      assertEquals(1, replica.number());
      replica.add(ended("c", 0), "work", 2);
      assertEquals(2, replica.number());
    }
  }

  @Test
  void theDigestOfATaskWithALimitNeverChanges() {
    assertEquals(9113082540665789336L, TaskContent.of(SPEC, Bytes.utf8("payload")).digest());
  }
}
