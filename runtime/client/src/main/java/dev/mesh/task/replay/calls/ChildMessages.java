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
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunEnd;
import java.util.Optional;
import java.util.function.Supplier;

/** The calls on the handle of a child: its signals and its cancel. */
public record ChildMessages(
    CallGate gate,
    Flow flow,
    CallNames names,
    CallChecks checks,
    RunValues values,
    StartedCalls started,
    RunEnd end,
    Supplier<HandlerRules> rules) {
  void signal(Awaitable child, String name, Object value) {
    check(child, "signals");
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

  void cancel(Awaitable child) {
    check(child, "cancels");
    gate.quietRun(
        () -> {
          flow.tell(EntryKind.STOP.entry(child.entry()), Bytes.EMPTY);
          started.markLoser(child);
        });
  }

  private void check(Awaitable child, String verb) {
    if (!EntryKind.of(child.entry()).isChild()) {
      throw end.refuseAndLeave(
          "the handler %s '%s', which is no child; use the handle from the start of a child"
              .formatted(verb, child.entry()));
    } else if (!rules.get().isExact()) {
      throw end.refuseAndLeave(
          "the handler %s '%s', which only an exact run can; %s"
              .formatted(
                  verb,
                  child.entry(),
                  rules.get().hasUndos()
                      ? "let older tasks take another way (steps.isExact() tells them apart)"
                      : "declare its kind with exact()"));
    }
  }
}
