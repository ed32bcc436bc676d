package dev.mesh.task.replay;

/** What every call of a handler needs, whatever it does. */
record Calls(
    CallGate gate, CallNames names, CallChecks checks, Handles handles, Flow flow, RunEnd end) {
  /** Waits for an outcome inside a call, and returns its whole value. */
  byte[] valueOf(Awaitable awaitable) throws Exception {
    return handles.bytesOf(flow.get(awaitable));
  }
}
