package dev.mesh.task.replay.calls;

import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.replay.flow.CallGate;
import dev.mesh.task.replay.flow.CallId;
import dev.mesh.task.replay.flow.CallNames;
import dev.mesh.task.replay.flow.Flow;
import dev.mesh.task.replay.flow.Scopes;
import dev.mesh.task.replay.flow.Undos;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.StartedCall;
import dev.mesh.task.replay.host.RunHost;
import java.util.Optional;

/** The parts of a run that every call of a handler needs. */
public record Calls(
    CallGate gate,
    CallNames names,
    CallChecks checks,
    Handles handles,
    RunValues values,
    Flow flow,
    Undos undos,
    Scopes scopes,
    RunEnd end,
    RunHost host) {
  /** Returns the bytes of a value, or fails the task for good because of its loss. */
  Bytes accept(String place, WrittenValue value) {
    try {
      return values.accept(place, value);
    } catch (IllegalArgumentException e) {
      throw end.refuse("the mesh " + e.getMessage());
    }
  }

  /** Refuses an undo in another kind, and inside an undo. The words follow "the handler". */
  void checkMayGiveUndo(String what) {
    checks.requireUndos(what);
    scopes.checkOutsideUndo(what);
  }

  /** Notes a step or an owned child for the ending of the task. */
  void register(StartedCall call, CallId id, Optional<CallGate.Action> undo) {
    if (checks.allowsUndos()) {
      undos.register(call, id, undo);
    }
  }

  /** Waits for an outcome inside a call, and returns its whole value. */
  byte[] valueOf(Awaitable awaitable) throws Exception {
    return handles.bytesOf(flow.get(awaitable));
  }
}
