package dev.mesh.multijvm.judge.programs;

/** The differences between the deployed code and the first code of a play. */
public enum Trait implements Word {
  /** Has the added nodes, and lacks the removed ones. */
  NEW,
  /** Has the {@link Bug}s. */
  BAD,
  /** Lets the kinds of {@link Policy#PLAIN} wait for a fix. */
  PROMOTED
}
