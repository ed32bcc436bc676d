package dev.mesh.task.replay.calls;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.flow.Border;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.steps.Pending;
import java.util.List;
import java.util.function.Supplier;

/** The calls by which a handler says that work stands. */
public record UndoCalls(Calls calls, RunHistory history, Border border) {
  private static final String CALL = "calls dropUndos()";

  public void dropAll() {
    dropEach(calls.undos()::openCalls);
  }

  public void drop(Pending<?> pending) {
    Awaitable call = calls.handles().own(pending).awaitable;
    if (!(call instanceof StepWork) && !EntryKind.of(call.entry()).isChild()) {
      throw calls
          .end()
          .refuseAndLeave(
              "the handler drops the undo of '%s', which is no child or step; use the handle from the start of a child or step"
                  .formatted(call.entry()));
    }
    dropEach(() -> List.of(call.entry()));
  }

  /** If a deploy has added this call in front of stored undos, the replay must still meet them. */
  private boolean mayDrop(String call) {
    return history.hasMetLastOfUndos() || !history.knowsUndoOf(call);
  }

  private void dropEach(Supplier<List<String>> names) {
    calls.checkMayGiveUndo(CALL);
    calls.checks().requireStandingWork(CALL);
    calls
        .gate()
        .quietRun(() -> {
          List<String> dropped =
              calls.undos().drop(names.get().stream().filter(this::mayDrop).toList());
          if (calls.checks().isExact() && !dropped.isEmpty()) {
            border.marks.addStanding(dropped);
            if (history.isReplayed() && !history.hasWaitAhead()) {
              border.enter(() -> CALL);
            }
          }
        });
  }
}
