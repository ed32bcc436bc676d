package dev.mesh.protocols.placement;

/** Why a task waits, for programs. Messages hold the ordinal, so add new codes at the end. */
public enum WaitCode {
  /** Only the text says more: the task sleeps, waits for others, or its workers are busy. */
  OTHER,
  /** No worker has a handler for the task's kind. */
  NO_HANDLER,
  /** No worker with a handler has the task's capabilities. */
  NO_CAPABILITY,
  /** Every peer that can run the task is draining, or its handlers hang or wait. */
  NO_SLOTS,
  /** Only programs outside the mesh can run the task, and none takes it now. Needs level 4. */
  BUSY_WORKERS,
  /** The task has failed without a decision, and waits for a fix. Needs level 5. */
  FIX;

  /** Finds the code in the words of a peer that sends none, as release 0.3 does. */
  public static WaitCode ofReleasedText(String why) {
    if (why.startsWith("no peer has a handler for kind")) {
      return NO_HANDLER;
    } else if (why.startsWith("no peer with a handler")) {
      return NO_CAPABILITY;
    }
    return why.contains("every peer that can run it is draining") ? NO_SLOTS : OTHER;
  }
}
