package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;

/**
 * What the runs of a task have done beside working steps, since its queue of signals became long.
 * The ledger stops a run that needs a {@link SignalBacklog}, and no step should work at that
 * moment. The names are stored.
 */
public enum Parallelism {
  /** The handler has waited for each step alone. The first run that does more gets all signals. */
  NONE,
  /** Steps have worked beside other calls, but none while the handler took a signal. */
  BETWEEN_SIGNALS,
  /** The handler takes signals while steps work, so each run gets all signals. */
  DURING_SIGNALS;

  public static Parallelism of(History history) {
    return history
        .find(EntryKind.PARALLELISM)
        .map(it -> valueOf(it.result().asUtf8()))
        .orElse(NONE);
  }

  public StepCommand toCommand() {
    return new StepCommand.Store(EntryKind.PARALLELISM.entry(), Bytes.utf8(name()));
  }
}
