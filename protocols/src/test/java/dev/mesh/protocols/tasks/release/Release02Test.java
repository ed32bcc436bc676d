package dev.mesh.protocols.tasks.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Applies random logs of release 0.2, which end with entries of level 1, as release 0.4 does. */
class Release02Test {
  private static final String JAR = "mesh.level2.jar";
  private static final int SEEDS = 200;

  /** The checksum of all verdicts and rows with the jar of release 0.4. */
  private static final long RELEASED = 2_606_100_123L;

  private static final List<String> IDS = List.of("a", "b", "c", "a:1", "a:2", "b:1");
  private static final Bytes WORK =
      new Requirement("work", Set.of(), Requirement.Way.AUCTION).toBytes();

  private interface Ledger {
    /** Returns the verdicts, and leaves the rows on the disk. */
    List<Bytes> apply(MemoryRows disk, List<Bytes> entries);
  }

  @Test
  void leavesTheVerdictsAndRowsOfTheRelease() {
    assertEquals(RELEASED, checksumOf(Release02Test::applyHere));
  }

  @Test
  @EnabledIfSystemProperty(named = JAR, matches = ".+")
  void theChecksumIsThatOfTheRelease() throws Exception {
    try (ReleasedLedger released = new ReleasedLedger(Path.of(System.getProperty(JAR)))) {
      assertEquals(RELEASED, checksumOf(released::apply));
    }
  }

  private static List<Bytes> applyHere(MemoryRows disk, List<Bytes> entries) {
    LedgerState state = new LedgerState(disk);
    List<Bytes> verdicts = entries.stream().map(state::apply).toList();
    disk.store(state);
    return verdicts;
  }

  private static long checksumOf(Ledger ledger) {
    CRC32C sum = new CRC32C();
    for (int seed = 1; seed <= SEEDS; seed++) {
      SeededRandom draws = new SeededRandom(seed);
      MemoryRows disk = new MemoryRows();
      for (long now = 1; now <= 70; now++) {
        boolean isOld = now <= 60;
        LedgerEntry entry = new LedgerEntry(0);
        entry.add(draw(draws, new LedgerState(disk), now, isOld));
        Bytes bytes =
            isOld ? entry.toUnstampedBytes(now) : entry.toBytes(new Stamp(now, now), LedgerId.ONLY);
        sum.update(ledger.apply(disk, List.of(bytes)).get(0).buffer());
        disk.rows.forEach((key, value) -> {
          sum.update(key.array());
          sum.update(value.buffer());
        });
      }
    }
    return sum.getValue();
  }

  private static Change draw(SeededRandom draws, LedgerState state, long now, boolean isOld) {
    String id = draws.pick(IDS);
    Optional<TaskRecord> task = state.kept().findWhole(id);
    long token = task.flatMap(TaskRecord::award).map(TaskRecord.Award::token).orElse(0L);
    WorkerId worker =
        new WorkerId(new PeerId("p"), 1, Optional.of("s").filter(any -> draws.chance(30)));
    Bytes value = Bytes.utf8("v" + draws.below(2));
    int page = state.ended().number();
    return switch (draws.below(isOld ? 14 : 6)) {
      case 0, 1 ->
          new Change.Submit(
              id, content(draws), Optional.of(worker).filter(any -> draws.chance(40)));
      case 2, 3 -> new Change.Award(id, worker);
      case 4 ->
          new Change.End(
              id,
              draws.chance(70) ? token : 0,
              new End(draws.pick(List.of(Status.values())), value, 0, now));
      case 5 -> new Change.Signal(id, HistoryEntry.signal("go", now, value));
      case 6 -> new Change.Retry(id, token, "no", now + 3);
      case 7 -> new Change.GiveBack(id, token, draws.chance(50), "gone");
      case 8, 9 ->
          new Change.Release02Step(
              id, token, new HistoryEntry(draws.pick(List.of("x", "y", "run:1")), now, value));
      case 10, 11 ->
          new Change.Suspend(
              id,
              token,
              draws.pick(
                  List.of(
                      Wait.forSignal("go"),
                      Wait.forTime("sleep:1", 2),
                      Wait.forTask("run:2", id + ":2"))),
              now + 2);
      case 12 ->
          task.filter(TaskRecord::isFailedOrStuck)
              .<Change>map(it -> new Change.Release02Reopen(id, it))
              .orElse(new Change.Pause("work", draws.chance(50)));
      default ->
          draws.chance(60)
              ? new Change.EndPage(page)
              : new Change.Forget(page, Math.max(0, page - 1));
    };
  }

  private static TaskContent content(SeededRandom draws) {
    Predecessors after =
        new Predecessors(draws.chance(25) ? List.of(draws.pick(IDS)) : List.of(), draws.chance(50));
    Optional<Limit> limit =
        Optional.of(new Limit("l", 1, draws.pick(List.of(0L, 10L))))
            .filter(any -> draws.chance(25));
    return TaskContent.of(
        new TaskSpec(WORK, 0, 1, 0, Long.MAX_VALUE, after, limit, Optional.of("g")),
        Bytes.utf8("input"));
  }
}
