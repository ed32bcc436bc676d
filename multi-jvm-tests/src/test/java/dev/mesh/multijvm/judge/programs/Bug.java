package dev.mesh.multijvm.judge.programs;

/** The mistakes that a node has while bad code is deployed. */
public enum Bug implements Word {
  /** The handler throws in front of the call. */
  TYPO,
  /** The work of a step or a job throws in front of its request. */
  TYPO_IN_WORK,
  /** The result of a step or a job is refused. For any other call, the handler's result is. */
  UNFIT_RESULT,
  /**
   * A new step in front of the call always fails. For a task behind it, that is a wrong version.
   */
  STRAY_STEP,
  /** Such a step under a new version. */
  STRAY_VERSION,
  /** A child asks for the id of the root, so the mesh refuses it. */
  TAKEN_ID
}
