package dev.mesh.multijvm.judge.programs;

/** The things that the outside does at a point of a program. */
public enum Event implements Word {
  /** Signals each listener and wait that is open, or else the name {@code a} of this task. */
  SIGNAL,
  SIGNAL_WITHOUT_ID,
  /** Sends a value of the wrong type. */
  UNFIT_SIGNAL,
  /** Sends the root a signal that must pass on to a next task, unless the root takes it. */
  SIGNAL_OR_START,
  /**
   * Asks for a new task under the root's id, always with the same request. See {@code Restarts}.
   */
  START_AGAIN,
  CANCEL,
  CANCEL_ROOT,
  TERMINATE_ROOT,
  /** Lets the time pass until each deadline is over. */
  DEADLINE,
  /** Gives later runs the nodes and undos that are marked as added. */
  DEPLOY,
  /** Gives later runs the bugs. A program without this event has its bugs from the start. */
  BAD_DEPLOY,
  ROLLBACK,
  /** Makes workflows of the plain kinds, or takes that back. */
  PROMOTE,
  STOP,
  KILL,
  /** Lets the worker stand still until it has lost its tasks. */
  FREEZE,
  NEW_LEADER
}
