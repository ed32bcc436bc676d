package dev.mesh.testkit.sagas;

import java.util.List;

/** The surroundings of a handler: its line to the {@link Bank}, and the flaws of its code. */
public interface Outside {
  /** A failure of a transfer that may be tried again. */
  final class Declined extends Exception {
    private static final long serialVersionUID = 1L;

    public Declined(String message) {
      super(message);
    }
  }

  /** The beginning of a run, see {@link Order}. */
  record Visit(String task, String order, List<String> committed) {}

  void visit(Visit visit) throws Exception;

  void send(Transfer transfer) throws Exception;

  /** Gets control between two statements, and may throw. */
  default void pass(String task) {}

  /** Returns whether the deployed code has lost the undo of an item. */
  default boolean lacksUndo(String task, String item) {
    return false;
  }

  /** Returns by how much this run rotates a parallel loop. */
  default int rotation() {
    return 0;
  }
}
