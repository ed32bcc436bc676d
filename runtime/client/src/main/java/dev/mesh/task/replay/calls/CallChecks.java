package dev.mesh.task.replay.calls;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.task.Task;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.transfer.ValueTransfers;
import java.util.function.Supplier;

/** Fails a task whose handler asks for more than the mesh can take. Thread-safe. */
public final class CallChecks {
  private final RunInput task;
  private final RunHost host;
  private final ValueTransfers values;
  private final RunEnd end;
  private final Supplier<HandlerRules> rules;

  public CallChecks(
      RunInput task,
      RunHost host,
      ValueTransfers values,
      RunEnd end,
      Supplier<HandlerRules> rules) {
    this.rules = rules;
    this.task = task;
    this.host = host;
    this.values = values;
    this.end = end;
  }

  /** Returns whether the mesh lets the owned children of this run wait for a fix. */
  boolean passesFixMarkOn() {
    return rules.get().waitsForFix() && Behaviour.WAITS_FOR_FIX.isAt(host.level());
  }

  boolean mayAnnounceJobs() {
    return Behaviour.SETTLED_CHILDREN.isAt(host.level());
  }

  public int maxResult() {
    return Math.min(task.maxResult(), values.maxBytes());
  }

  public void checkSize(String what, Bytes value, int maxBytes) {
    if (value.length() > maxBytes) {
      String hint = maxBytes == values.maxBytes() ? values.hint(value.length()) : "";
      throw end.refuse(
          "%s has %d bytes, more than %d; store it elsewhere and pass its name%s"
              .formatted(what, value.length(), maxBytes, hint));
    }
  }

  /** Refuses the wait for a winner if it has no id, or if some peers cannot run its kind. */
  void requireWinners(String id) {
    if (id == null || id.isEmpty()) {
      throw end.refuse(
          "the winner '%s' is no id of a task; pass the exception's supersededBy()".formatted(id));
    } else if (!Behaviour.WINNER_OF_CHILD.isAt(host.level())) {
      throw end.refuse(
          "the handler waits for the winner '%s', for which all peers need release 0.5; finish the upgrade, and retry this task"
              .formatted(id));
    }
  }

  /** Refuses a child with headers that some peers cannot store. */
  void requireHeaders(String entry, Task child) {
    if (!child.metadata().headers().isEmpty() && !Behaviour.HEADERS.isAt(host.level())) {
      throw end.refuse(
          "the child '%s' has headers, for which all peers need release 0.5; finish the upgrade, and retry this task"
              .formatted(entry));
    }
  }

  /**
   * Refuses a call that peers of 0.3 cannot store.
   *
   * @param what the call, in words that follow "the handler"
   */
  void requireNotes(String what) {
    if (!host.takesNotes()) {
      throw end.refuse(
          "the handler %s, for which all peers need release 0.4; finish the upgrade, and retry this task"
              .formatted(what));
    }
  }

  /** Refuses a call whose entries {@code stands:} peers of 0.6 cannot store. */
  void requireStandingWork(String what) {
    if (isExact() && !Behaviour.STANDING_WORK.isAt(host.level())) {
      throw end.refuseAndLeave(
          "the handler %s, for which all peers need release 0.7; finish the upgrade, and retry this task"
              .formatted(what));
    }
  }

  boolean isExact() {
    return rules.get().isExact();
  }

  boolean allowsUndos() {
    return rules.get().hasExactKind();
  }

  /** Refuses an undo or {@code unwind} in a kind that is not exact. */
  public void requireUndos(String what) {
    if (!allowsUndos()) {
      throw end.refuseAndLeave(
          "the handler %s, which only an exact kind can; declare its kind with exact()"
              .formatted(what));
    }
  }

  /** Refuses a call whose entries only an exact run has. The words follow "the handler". */
  public void requireExact(String what) {
    if (!rules.get().isExact()) {
      throw end.refuseAndLeave(
          "the handler %s, which only an exact run can; %s"
              .formatted(
                  what,
                  rules.get().hasExactKind()
                      ? "let older tasks take another way (steps.isExact() tells them apart)"
                      : "declare its kind with exact()"));
    }
  }
}
