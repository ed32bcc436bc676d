package dev.mesh.testkit.workflow;

/** The time from which the kinds of a simulation are exact. */
enum Exactness {
  NEVER,
  ALWAYS,
  /** From a deploy on, while tasks are open. */
  LATER
}
