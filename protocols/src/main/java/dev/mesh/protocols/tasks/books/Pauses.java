package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.protocols.tasks.state.LedgerState;

/** Knows which kinds start no tasks: the paused ones, or all of them during a final backup. */
public final class Pauses {
  private final LedgerState state;
  private MeshSeal.Stage sealStage = MeshSeal.Stage.OPEN;

  Pauses(LedgerState state) {
    this.state = state;
  }

  /** Notes the stage of the seal, and returns whether it has changed. */
  public boolean updateSeal(MeshSeal.Stage stage) {
    boolean isNew = stage != sealStage;
    sealStage = stage;
    return isNew;
  }

  public boolean isMeshSealed() {
    return sealStage == MeshSeal.Stage.SEALED;
  }

  /** Returns whether the tasks of a kind must not get a worker now. */
  public boolean isPaused(String kind) {
    return sealStage != MeshSeal.Stage.OPEN || state.isPaused(kind);
  }

  public String whyPaused(String kind) {
    return state.isPaused(kind)
        ? "kind '%s' is paused until it is resumed".formatted(kind)
        : "the mesh starts no tasks because of a final backup; see 'mesh status'";
  }
}
