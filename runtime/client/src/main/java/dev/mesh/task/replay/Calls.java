package dev.mesh.task.replay;

import dev.mesh.json.WrittenValue;
import dev.mesh.protocols.Bytes;

/** The parts of a run that every call of a handler needs. */
record Calls(
    CallGate gate,
    CallNames names,
    CallChecks checks,
    Handles handles,
    RunValues values,
    Flow flow,
    RunEnd end) {
  /** Returns the bytes of a value, or fails the task for good because of its loss. */
  Bytes accept(String place, WrittenValue value) {
    try {
      return values.accept(place, value);
    } catch (IllegalArgumentException e) {
      throw end.refuse("the mesh " + e.getMessage());
    }
  }

  /** Waits for an outcome inside a call, and returns its whole value. */
  byte[] valueOf(Awaitable awaitable) throws Exception {
    return handles.bytesOf(flow.get(awaitable));
  }
}
