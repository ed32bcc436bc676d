package dev.mesh.task.replay.flow;

import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.usercode.ThreadContext;

/** Knows the {@link Scope} of the handler code that runs now. Used by one thread at a time. */
public final class Scopes {
  public final Scope main;
  private final RunEnd end;
  private Scope current;

  public Scopes(ThreadContext carried, RunEnd end) {
    this.main = new Scope(Scope.Role.MAIN_FLOW, CallId.NONE, /* isShielded= */ false, carried);
    this.end = end;
    this.current = main;
  }

  public Scope current() {
    return current;
  }

  <E extends Exception> void runIn(Scope scope, Scope.Block<E> code) throws E {
    Scope outer = current;
    current = scope;
    try {
      code.run();
    } finally {
      current = outer;
    }
  }

  boolean isInListener() {
    return current.role == Scope.Role.LISTENER;
  }

  public boolean isInUndo() {
    return current.role == Scope.Role.UNDO;
  }

  /** Returns whether a listener runs while the main flow waits inside {@code uncancellable}. */
  boolean isBesideShield() {
    return isInListener() && main.isShielded();
  }

  /** Refuses a call inside an undo. The words follow "the handler". */
  public void checkOutsideUndo(String what) {
    if (isInUndo()) {
      throw end.refuseAndLeave(
          "the handler %s inside an undo; let an undo only take back its own call".formatted(what));
    }
  }

  /** Refuses a call inside an undo or a listener. */
  public void checkInMainFlow(String what) {
    checkOutsideUndo(what);
    if (isInListener()) {
      throw end.refuseAndLeave(
          "the handler %s inside a listener; let the listener set a variable, for which the main flow waits with until()"
              .formatted(what));
    }
  }
}
