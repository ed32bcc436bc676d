package dev.mesh.multijvm.judge.programs;

/** The innermost place of a call. */
public enum Place implements Word {
  MAIN,
  BRANCH,
  LOOP,
  RACE,
  CATCH,
  FINALLY,
  UNCANCELLABLE,
  LISTENER,
  UNDO,
  CHILD,
  CONTINUED
}
