package dev.mesh.protocols.directory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.util.Optional;

/**
 * The stop of all writes for a final backup. Needs {@link Behaviour#FINAL_BACKUP}.
 *
 * <pre>
 * the stage is      an operator asks for   it becomes
 * OPEN              DRAINING               DRAINING
 * OPEN, DRAINING    SEALED                 SEALED
 * SEALED            DRAINING               SEALED, so that a final backup can be repeated
 * any               OPEN                   OPEN
 * </pre>
 *
 * @param since the version of the directory with which this stage began; 0 while the mesh is open
 */
public record MeshSeal(Stage stage, long since) {
  public static final MeshSeal NONE = new MeshSeal(Stage.OPEN, 0);

  /** The reason that a refused write gets. */
  public static final String REFUSAL =
      "the mesh is sealed for a final backup, and stores no writes; repeat the call at the restored mesh, or after 'mesh unseal'";

  /** The steps towards a final backup. */
  public enum Stage {
    OPEN(0),
    /** No task is awarded. Runs and all writes go on. */
    DRAINING(1),
    /** No group but group 0 takes a command. */
    SEALED(2);

    private final int code;

    Stage(int code) {
      this.code = code;
    }

    public void writeTo(BinaryWriter out) {
      out.u8(code);
    }

    public static Stage readFrom(BinaryReader in) {
      int code = in.u8();
      for (Stage stage : values()) {
        if (stage.code == code) {
          return stage;
        }
      }
      throw new MalformedException("a seal has the unknown stage " + code);
    }
  }

  /** Returns the seal after an operator's request, which would make this directory version. */
  public MeshSeal after(Stage wanted, long version) {
    if (wanted == Stage.OPEN) {
      return NONE;
    }
    return wanted == stage || stage == Stage.SEALED ? this : new MeshSeal(wanted, version);
  }

  /** Returns what an operator must know; empty while the mesh is open. */
  public Optional<Finding> finding() {
    return switch (stage) {
      case OPEN -> Optional.empty();
      case DRAINING ->
          Optional.of(
              new Finding(
                  "the mesh is about to be sealed for a final backup, and starts no tasks",
                  "if 'mesh backup --final' has ended, repeat it, or go on with this mesh: mesh unseal"));
      case SEALED ->
          Optional.of(
              new Finding(
                  "the mesh is sealed for a final backup, and refuses all writes",
                  "restore that backup, or go on with this mesh: mesh unseal"));
    };
  }

  void writeTo(BinaryWriter out) {
    stage.writeTo(out);
    out.i64(since);
  }

  static MeshSeal readFrom(BinaryReader in) {
    return new MeshSeal(Stage.readFrom(in), in.i64());
  }
}
