package dev.mesh.persistence.machine.directory;

import dev.mesh.persistence.Extensions;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.MeshSeal;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * The stage of the {@link MeshSeal} in the directory on this peer's disk. A Pekko extension;
 * thread-safe.
 *
 * <p>Two checks make a final backup complete: a Raft leader appends no command that the gate {@link
 * #refuses}, and a pBFT client acknowledges none. All other users of the gate only make the refusal
 * quick and clear.
 */
public final class SealGate implements Extension {
  private static final AbstractExtensionId<SealGate> ID =
      Extensions.classic(system -> new SealGate());

  private volatile MeshSeal.Stage stage = MeshSeal.Stage.OPEN;

  private SealGate() {}

  public static SealGate get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  public MeshSeal.Stage stage() {
    return stage;
  }

  /** Sets the stage from a newer directory. */
  public void update(MeshSeal seal) {
    stage = seal.stage();
  }

  public boolean isSealed() {
    return stage == MeshSeal.Stage.SEALED;
  }

  /** Returns whether a group takes no commands now. No backup has group 0, which stays open. */
  public boolean refuses(GroupId group) {
    return isSealed() && !group.equals(GroupId.META);
  }
}
