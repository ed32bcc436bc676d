package dev.mesh.testkit.workflow;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.testkit.workflow.Op.Flag;

/** The manual's promises to the handlers of a play, with or without a typed kind. */
record Promises(Plan plan) {
  boolean isCancelSticky() {
    return plan.typed().isPresent() || plan.isSticky();
  }

  /** Returns whether a parent gets the exception with which its child has failed. */
  boolean passesExceptions() {
    return plan.typed().isPresent() && plan.level() > 1;
  }

  /** Returns whether tasks have a time-out. Peers of 0.3 do not know that of a kind. */
  boolean hasTimeOut() {
    return plan.level() > 1 || plan.typed().map(it -> it.ofTasks().isPresent()).orElse(true);
  }

  boolean keepsCheckpoints() {
    return plan.level() > 1;
  }

  /** Returns whether a stream keeps the text before a checkpoint, and none of a failed step. */
  boolean hasExactStreams() {
    return Behaviour.TEXT_THAT_COUNTS.isAt(plan.level()) && !followsRelease04();
  }

  boolean followsRelease04() {
    return plan.compat() == Compat.RELEASE_04 && plan.exactness() == Exactness.NEVER;
  }

  boolean asksForKeys() {
    return plan.exactness() != Exactness.NEVER && Behaviour.SEEDS.isAt(plan.level());
  }

  int retriesOf(Op step) {
    if (step.flag() == Flag.PERMANENT) {
      return 0;
    }
    return step.retries() == Op.OF_KIND ? plan.typed().orElseThrow().retries() : step.retries();
  }

  /** Returns a task's own retries, or else those of its kind, which peers of 0.3 do not know. */
  int retriesOfTasks() {
    return plan.typed()
        .map(it -> it.ofTasks().orElse(plan.level() > 1 ? it.retries() : 0))
        .orElse(Api.Untyped.RETRIES);
  }
}
