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
  CANCEL,
  CANCEL_ROOT,
  TERMINATE_ROOT,
  /** Lets the time pass until each deadline is over. */
  DEADLINE,
  /** Gives later runs the nodes and undos that are marked as added. */
  DEPLOY,
  STOP,
  KILL,
  /** Lets the worker stand still until it has lost its tasks. */
  FREEZE,
  NEW_LEADER
}
