package dev.mesh.task.replay.host;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Trait;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.task.Task;

/** What a handler adds to its history. A peer converts a child to a {@link StepCommand}, too. */
public sealed interface StepRequest {
  /** Any command but a {@link StepCommand.StartChild}. */
  record Plain(StepCommand command) implements StepRequest {}

  /**
   * A child, see {@link StepCommand.StartChild}. The id of the task counts only with {@code
   * hasOwnId}, and only a detached child needs {@code isOwned}.
   */
  record Child(
      String name, String check, boolean isDetached, Task task, boolean hasOwnId, boolean isOwned)
      implements StepRequest {
    public Child(String name, String check, boolean isDetached, Task task) {
      this(name, check, isDetached, task, false, false);
    }

    public Child with(Task other) {
      return new Child(name, check, isDetached, other, hasOwnId, isOwned);
    }
  }

  /** Returns the name of the entry that the request adds. */
  default String entry() {
    return this instanceof Child it
        ? EntryKind.START.entry(it.name())
        : ((Plain) this).command().entry();
  }

  /** Returns whether the entry shows the ledger that the handler uses steps. */
  default boolean showsSteps() {
    return !EntryKind.of(entry()).has(Trait.REPLACING);
  }

  /** Returns the approximate size in a message. */
  default int bytes() {
    return this instanceof Child it
        ? 2 * StepCommand.START_BYTES + it.task().payload().length()
        : ((Plain) this).command().bytes();
  }
}
