package dev.mesh.task.replay.flow;

import dev.mesh.task.usercode.ThreadContext;
import java.util.concurrent.Callable;

/**
 * The context of one piece of handler code: the main flow, one call of a listener, or one undo.
 * {@link #forListener} and {@link #forUndo} say what a scope inherits. Used by one thread at a
 * time.
 */
public final class Scope {
  /** Code that runs in a scope. */
  public interface Block<E extends Exception> {
    void run() throws E;
  }

  enum Role {
    MAIN_FLOW,
    LISTENER,
    UNDO
  }

  final Role role;

  /** The id of the calls that have none of their own. */
  final CallId id;

  /** The variables that steps get from this code. */
  public final ThreadContext carried;

  /** The depth of the blocks that a cancel does not reach. */
  private int shields;

  /** The depth of the calls in which no listener may run. */
  private int mutes;

  Scope(Role role, CallId id, boolean isShielded, ThreadContext carried) {
    this.role = role;
    this.id = id;
    this.shields = isShielded ? 1 : 0;
    this.carried = carried;
  }

  Scope forListener(boolean isUnshielded) {
    return new Scope(Role.LISTENER, CallId.NONE, isShielded() && !isUnshielded, carried);
  }

  Scope forUndo(CallId ofCall) {
    return new Scope(Role.UNDO, ofCall, /* isShielded= */ true, carried);
  }

  /** Returns whether no cancel reaches the code now. */
  public boolean isShielded() {
    return shields > 0;
  }

  /** Keeps the cancel from all further calls. */
  public void shield() {
    shields++;
  }

  public <E extends Exception> void shielded(Block<E> code) throws E {
    shields++;
    try {
      code.run();
    } finally {
      shields--;
    }
  }

  /** Works like {@link #shielded} for code with a result. */
  public <T> T callShielded(Callable<T> code) throws Exception {
    shields++;
    try {
      return code.call();
    } finally {
      shields--;
    }
  }

  /** Runs code as if it were outside all {@code uncancellable} blocks. */
  public <E extends Exception> void unshielded(Block<E> code) throws E {
    int depth = shields;
    shields = 0;
    try {
      code.run();
    } finally {
      shields = depth;
    }
  }

  /** Returns whether listeners may run while this code waits. */
  boolean hears() {
    return role == Role.MAIN_FLOW && mutes == 0;
  }

  /** Lets no listener run any more. */
  public void mute() {
    mutes++;
  }

  public <E extends Exception> void muted(Block<E> code) throws E {
    mutes++;
    try {
      code.run();
    } finally {
      mutes--;
    }
  }
}
