package dev.mesh.task.replay.calls;

import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.task.Task;
import dev.mesh.task.replay.flow.CallGate;
import dev.mesh.task.replay.flow.CallNames;
import dev.mesh.task.replay.flow.Flow;
import dev.mesh.task.replay.flow.StartedCalls;
import dev.mesh.task.replay.flow.StepRunner;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.StepWork;
import java.util.Optional;

/** The calls on the handle of a child or a step: signals and the cancel. */
public record ChildMessages(
    CallGate gate,
    Flow flow,
    CallNames names,
    CallChecks checks,
    RunValues values,
    StartedCalls started,
    StepRunner steps,
    RunEnd end) {
  void signal(Awaitable child, String name, Object value) {
    check(child, EntryKind.of(child.entry()).isChild(), "signals", "child");
    String series = EntryKind.SEND.entry(child.entry() + ":" + Task.checkStep(name) + ":");
    String place = "the signal '%s'".formatted(name);
    Bytes bytes = bytesOf(place, value);
    checks.checkSize(place, bytes, History.MAX_VALUE_BYTES);
    gate.quietRun(() -> flow.tell(names.next(series), bytes));
  }

  private Bytes bytesOf(String place, Object value) {
    if (value == null) {
      return Bytes.EMPTY;
    } else if (value instanceof byte[] raw) {
      return Bytes.wrap(raw.clone());
    }
    try {
      return values.accept(place, WrittenValue.of(value, Optional.empty(), values.classes()));
    } catch (IllegalArgumentException e) {
      throw end.refuse("the handler signals a child, but the mesh " + e.getMessage());
    }
  }

  void cancel(Awaitable call) {
    check(
        call,
        call instanceof StepWork || EntryKind.of(call.entry()).isChild(),
        "cancels",
        "child or step");
    gate.quietRun(() -> {
      flow.tell(EntryKind.STOP.entry(call.entry()), Bytes.EMPTY);
      started.markLoser(call);
      if (call instanceof StepWork step) {
        steps.stop(step);
      }
    });
  }

  private void check(Awaitable call, boolean fits, String verb, String sort) {
    String what = "%s '%s'".formatted(verb, call.entry());
    if (!fits) {
      throw end.refuseAndLeave(
          "the handler %s, which is no %s; use the handle from the start of a %2$s"
              .formatted(what, sort));
    }
    checks.requireExact(what);
  }
}
