package dev.mesh.testkit.workflow;

/** An event that a {@link Plan} puts at a point of its play. */
enum Disturbance {
  CRASH,
  NEW_LEADER,
  STOP,
  TIME_OUT,
  CANCEL,
  DEADLINE,
  SIGNAL,
  DEPLOY,
  CRASH_AND_DEPLOY,
  /** An operator runs the task again from a finished step: now, or as soon as there is one. */
  RERUN
}
