package dev.mesh.multijvm.judge.programs;

import java.util.Set;

/** The things that a node can do. Most are one public call of a handler. */
public enum Call implements Word {
  /** The root of a tree. */
  PROGRAM(0),
  /** Books an item at the partner, or releases one. */
  STEP(9),
  CHILD(6),
  TIMER(1),
  SIGNAL(4),
  REQUEST(2),
  VOTE(1),
  SLEEP(1),
  FIRST(3),
  ALL(2),
  LISTEN(4),
  UNTIL(2),
  UNCANCELLABLE(3),
  UNWIND(2),
  /** Its outcome is "all", "none", or the address of the one call whose undo it drops. */
  DROP_UNDOS(3),
  CONTINUE_AS_NEW(2),
  /** Starts two singletons, and waits for the one that runs. */
  WINNER(1),
  RESULT_OF(2),
  SIGNAL_TASK(1),
  CANCEL_TASK(1),
  SIGNAL_OR_START(1),
  /** Adds the node's address to the state of the key. */
  KEY_STATE(2),
  /** Calls {@code now}, {@code uuid} and {@code random}. */
  CHANCE(1),
  VERSION(1),
  RETIRE_VERSION(1),
  /** Publishes, tags, untags, emits, warns, logs and reports progress. */
  SHOW(1),
  LOOP(3),
  /** Runs two blocks side by side, in the languages that can. */
  BRANCHES(2),
  TRY(4),
  THROW(2),
  /** Sets another tenant for its body. */
  TENANT(1);

  /** The calls that a handler can start without waiting for them. */
  public static final Set<Call> PENDING = Set.of(STEP, CHILD, TIMER, SIGNAL, REQUEST, VOTE);

  /** The relative frequency among drawn nodes. */
  final int weight;

  Call(int weight) {
    this.weight = weight;
  }
}
