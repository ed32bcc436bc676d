package dev.mesh.persistence.machine.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.machine.directory.DirectoryCommand.SealMesh;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.InitialDirectory;
import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.protocols.directory.MeshSeal.Stage;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SealRulesTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");

  private Directory mesh =
      InitialDirectory.directory(List.of(A, B), 1).startingAt(Build.LEVEL_3).next(List.of());

  private boolean apply(DirectoryCommand command) {
    DirectoryRules.Outcome outcome =
        DirectoryRules.apply(DirectoryCommand.decode(command.encode()), mesh);
    mesh = Directory.fromBytes(outcome.directory().toBytes());
    assertEquals(outcome.directory(), mesh);
    return outcome.answer().isDone();
  }

  @Test
  void keepsTheSealThroughRepetitionsAndOtherChangesUntilItIsUndone() {
    apply(new SealMesh(Stage.DRAINING));
    apply(new SealMesh(Stage.SEALED));
    MeshSeal seal = new MeshSeal(Stage.SEALED, mesh.version());
    for (DirectoryCommand other :
        List.of(
            new SealMesh(Stage.DRAINING),
            new SealMesh(Stage.SEALED),
            new DirectoryCommand.Register(A, "a:1", "east"),
            new DirectoryCommand.PreferZone(Optional.of("east")),
            new DirectoryCommand.CreateGroup("more"),
            new DirectoryCommand.Forget(List.of(B)))) {
      assertTrue(apply(other), other.toString());
      assertEquals(seal, mesh.seal(), other.toString());
    }

    apply(new SealMesh(Stage.OPEN));
    assertEquals(MeshSeal.NONE, mesh.seal());
    apply(new SealMesh(Stage.SEALED));
    assertTrue(mesh.seal().since() > seal.since());
  }

  @Test
  void refusesASealBelowLevel3() {
    mesh = mesh.startingAt(Build.LEVEL_2);
    assertFalse(apply(new SealMesh(Stage.SEALED)));
    assertEquals(MeshSeal.NONE, mesh.seal());
  }
}
