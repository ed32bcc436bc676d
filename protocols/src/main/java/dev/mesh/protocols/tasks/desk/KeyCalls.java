package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.desk.Drafts.Draft;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.Optional;

/** Handles the calls that read keys and tenants, or free a blocked key. */
record KeyCalls(Desk desk, LedgerState state, Replies replies) {

  void get(PeerId caller, Call.GetKey call) {
    replies.answer(
        caller, new Answer.FoundKey(call.number(), state.keys().view(call.key(), desk.stamp())));
  }

  void getBacklogs(PeerId caller, Call.GetBacklogs call) {
    KeyRows keys = state.keys();
    replies.answer(
        caller,
        new Answer.Backlogs(
            call.number(),
            keys.blockedKeys(),
            keys.blockers(Answer.Backlogs.MAX),
            state.tenants().largest(Answer.Backlogs.MAX)));
  }

  /** A task that has left its key is returned unchanged, so that the call may be repeated. */
  void skip(PeerId caller, Call.Skip call) {
    Optional<TaskRow> task = state.findBrief(call.id());
    if (task.filter(it -> it.isHead() && it.record().hasFailed()).isPresent()) {
      Draft draft = desk.drafts().latest(task.get(), workOfPassingOn(task.get(), state));
      draft.entry.add(new Change.Skip(call.id()));
      draft.then(verdict -> skip(caller, call));
    } else if (task.isPresent() ? task.get().hasPassed() : !state.isKnown(call.id())) {
      replies.find(caller, call, call.id());
    } else {
      String message =
          "task '%s' blocks no key; only a failed head can be skipped, and an open task can be cancelled"
              .formatted(call.id());
      replies.refuse(caller, call, Answer.Reason.CONFLICT, message);
    }
  }

  /** Returns the work of giving a task's key, with its state, to the next task. */
  static long workOfPassingOn(TaskRow task, LedgerState state) {
    if (!task.isHead()) {
      return 0;
    }
    String key = task.spec().serial().orElseThrow().key();
    return state
        .keys()
        .next(key)
        .flatMap(state::findBrief)
        .map(it -> (long) it.weight() + state.keys().state(key).length())
        .orElse(0L);
  }

  /** Returns why a failed task that has left its key cannot run again. */
  static String whyNoRetry(TaskRow task) {
    Serial serial = task.spec().serial().orElseThrow();
    return "task '%s' has passed the key '%s' on, and cannot run out of order; %s"
        .formatted(
            task.id(),
            serial.key(),
            serial.isAttached()
                ? "retry '%s', which starts it again"
                    .formatted(serial.caller().orElseThrow().task())
                : "submit it again under a new id");
  }
}
