package dev.mesh.task.replay.history;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.workflow.Kind;

/** The set of rules that a run follows. Only {@link #EXACT} gets new features and warnings. */
public enum RunMode {
  /** A plain handler, with the rules of release 0.3. */
  UNTYPED,
  /** A typed kind that is not exact, with the rules of release 0.5. */
  TYPED,
  EXACT,
  /** A task of an exact kind that began before its kind became exact, or below feature level 4. */
  OLDER_TASK;

  /** Returns the mode for a run of a typed kind that has loaded its history, and made no call. */
  static RunMode of(Kind<?, ?> kind, RunHistory history, int level) {
    if (!kind.isExact()) {
      return TYPED;
    }
    return history.hasExactMark() || (!history.hasBegun() && Behaviour.EXACT_KINDS.isAt(level))
        ? EXACT
        : OLDER_TASK;
  }
}
