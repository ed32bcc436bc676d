package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Step;
import java.util.Optional;
import java.util.Set;

/**
 * Says which entry a call is, for a typed kind. An instance serves one run, and is used by one
 * thread at a time.
 *
 * <p>Each method that names a call gets the entry of the name's {@code first} use, and the entries
 * that the run has {@code used}.
 */
public interface CallNaming {
  /** Reads what earlier runs have noted. */
  default void load() {}

  String entryOfStep(String first, Step<?> step, Set<String> used);

  String entryOfChild(String first, Task child, Set<String> used);

  String entryOfWait(String first, Set<String> used);

  /** Checks a call like {@code now}, which only its order tells from others. */
  default void checkDraw(String call) {}

  /** Notes that the handler has asked for a timer or a signal. */
  default void countWait() {}

  /** Notes that the handler has got the outcome of a child. */
  default void countChildWait() {}

  /**
   * Returns the note for later runs, if it has changed since the last call and the mesh takes it.
   */
  default Optional<Bytes> takeNote() {
    return Optional.empty();
  }
}
