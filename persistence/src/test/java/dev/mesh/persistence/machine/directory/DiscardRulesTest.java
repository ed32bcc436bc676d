package dev.mesh.persistence.machine.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.protocols.directory.InitialDirectory;
import java.util.List;
import org.junit.jupiter.api.Test;

class DiscardRulesTest {
  private static final PeerId A = new PeerId("a");
  private static final GroupId LEDGER = new GroupId(2);
  private static final Discard FIRST = new Discard(LEDGER, 7, "t");

  private Directory mesh =
      InitialDirectory.directory(List.of(A), 1)
          .startingAt(Behaviour.DISCARDS.level())
          .next(List.of());

  private boolean apply(DirectoryCommand command) {
    DirectoryRules.Outcome outcome =
        DirectoryRules.apply(DirectoryCommand.decode(command.encode()), mesh);
    mesh = Directory.fromBytes(outcome.directory().toBytes());
    assertEquals(outcome.directory(), mesh);
    return outcome.answer().isDone();
  }

  private boolean discard(Discard discard) {
    return apply(new DirectoryCommand.DiscardTask(discard));
  }

  @Test
  void keepsADiscardOnceThroughOtherChanges() {
    assertTrue(discard(FIRST));
    assertTrue(discard(FIRST));
    assertTrue(apply(new DirectoryCommand.Drain(A, true)));

    assertEquals(List.of(FIRST), mesh.discards());
  }

  @Test
  void refusesOtherGroupsAndLowerLevels() {
    assertFalse(discard(new Discard(new GroupId(1), 7, "t")));
    mesh = mesh.startingAt(1);
    assertFalse(discard(FIRST));
  }

  @Test
  void dropsOnlyDiscardsThatHaveTakenEffect() {
    for (int i = 0; i < Discard.MAX; i++) {
      assertTrue(discard(new Discard(LEDGER, 7, "t" + i)));
    }
    assertFalse(discard(FIRST));
    assertTrue(discard(new Discard(LEDGER, 8, "t")));

    assertEquals(Discard.MAX, mesh.discards().size());
    assertEquals("t1", mesh.discards().get(0).task());
  }

  @Test
  void dropsTheDiscardsOfALedgerThatStartsAgainEmpty() {
    discard(FIRST);
    apply(new DirectoryCommand.Register(new PeerId("b"), "b:1", "zone"));

    assertTrue(apply(new DirectoryCommand.Forget(List.of(A))));
    assertEquals(List.of(), mesh.discards());
  }
}
