package dev.mesh.task.replay;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.transfer.ValueTransfers;

/** Fails a task whose handler asks for more than the mesh can take. Thread-safe. */
final class CallChecks {
  private final RunInput task;
  private final RunHost host;
  private final ValueTransfers values;
  private final RunEnd end;

  CallChecks(RunInput task, RunHost host, ValueTransfers values, RunEnd end) {
    this.task = task;
    this.host = host;
    this.values = values;
    this.end = end;
  }

  int maxResult() {
    return Math.min(task.maxResult(), values.maxBytes());
  }

  void checkSize(String what, Bytes value, int maxBytes) {
    if (value.length() > maxBytes) {
      String hint = maxBytes == values.maxBytes() ? values.hint(value.length()) : "";
      throw end.refuse(
          "%s has %d bytes, more than %d; store it elsewhere and pass its name%s"
              .formatted(what, value.length(), maxBytes, hint));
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
}
