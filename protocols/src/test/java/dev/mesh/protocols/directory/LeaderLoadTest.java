package dev.mesh.protocols.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LeaderLoadTest {
  private static final GroupId SLICED = new GroupId(1);
  private static final GroupId LEDGER = new GroupId(2);
  private static final LeaderLoad START = new LeaderLoad(0, 0, Map.of(SLICED, 5L, LEDGER, 5L));

  private static Optional<Finding> warning(int peers, int ledgers, int percent, GroupId busy) {
    List<PeerId> ids = IntStream.range(0, peers).mapToObj(i -> new PeerId("p" + i)).toList();
    Directory mesh =
        new LedgerChoice(ledgers, LedgerChoice.ANY).applyTo(InitialDirectory.directory(ids, 1));
    return new LeaderLoad(100, percent, Map.of(busy, 5_000L)).warningSince(START, ids.get(0), mesh);
  }

  @Test
  void namesTheBusyLeaderOfALedgerAndTheRemedy() {
    Finding finding = warning(6, 1, 90, LEDGER).orElseThrow();
    assertEquals(
        "p0 limits the rate of tasks: it leads ledger 0, and its thread for Raft groups is 90% busy",
        finding.what());
    assertTrue(finding.remedy().startsWith("spread the tasks"), finding.remedy());
    assertTrue(warning(3, 4, 90, LEDGER).orElseThrow().remedy().startsWith("add peers, so"));
  }

  @Test
  void ignoresAThreadWithRoomAndTheLoadOfOtherGroups() {
    assertEquals(Optional.empty(), warning(6, 1, 60, LEDGER));
    assertEquals(Optional.empty(), warning(6, 1, 90, SLICED));
  }
}
