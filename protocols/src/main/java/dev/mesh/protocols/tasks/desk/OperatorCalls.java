package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.desk.Drafts.Draft;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.RepairPlanner;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Handles the calls that read a whole history, repair a task, or set the retention of a kind. */
final class OperatorCalls {
  private final Desk desk;
  private final LedgerState state;
  private final Desk.Parts parts;
  private final Replies replies;
  private final Submissions submissions;

  /** The kind of each retention from code that is in the log, but not committed yet. */
  private final List<String> uncommittedOfCode = new ArrayList<>();

  OperatorCalls(Desk desk, LedgerState state, Desk.Parts parts, Submissions submissions) {
    this.desk = desk;
    this.state = state;
    this.parts = parts;
    this.replies = parts.replies();
    this.submissions = submissions;
  }

  void readHistory(PeerId caller, Call.ReadHistory call) {
    Optional<TaskRecord> task = state.kept().findWhole(call.id());
    if (task.isEmpty()) {
      replies.find(caller, call, call.id());
    } else if (state.kept().isWhole(task.get())) {
      replies.history(caller, call, task.get(), Math.max(0, call.from()));
    } else {
      replies.refuse(
          caller,
          call,
          Reason.GONE,
          "only previews are left of the history of task '%s'; the task itself shows them"
              .formatted(call.id()));
    }
  }

  void plan(PeerId caller, Call.PlanRepair call) {
    planOrRefuse(caller, call, call.id(), call.repair())
        .ifPresent(it -> replies.answer(caller, new Answer.Planned(call.number(), it)));
  }

  private Optional<RepairPlan> planOrRefuse(PeerId caller, Call call, String id, Repair repair) {
    try {
      return Optional.of(RepairPlanner.plan(state, id, repair).plan());
    } catch (RepairPlanner.Refusal e) {
      replies.refuse(caller, call, e.reason(), e.getMessage());
      return Optional.empty();
    }
  }

  void repair(PeerId caller, Call.RepairTask call) {
    String name = "repair/" + caller.value() + "/" + call.number();
    if (state.isSealed(name)) {
      replies.answer(caller, new Answer.Taken(call.number()));
    } else {
      planOrRefuse(caller, call, call.id(), call.repair())
          .ifPresent(it -> write(caller, call, name, it));
    }
  }

  private void write(PeerId caller, Call.RepairTask call, String name, RepairPlan plan) {
    Optional<TaskRow> stopped = state.heldTask(call.id()).filter(any -> plan.stopsRun());
    Runnable release = submissions.reserve(plan.task());
    Draft draft = desk.drafts().latest(state.bounds().lotBytes());
    draft.entry.add(new Change.RepairTask(call.id(), name, call.repair()));
    draft.then(
        verdict -> {
          release.run();
          if (verdict == Verdict.STALE) {
            replies.refuse(
                caller,
                call,
                Reason.CONFLICT,
                "task '%s' has changed just now; look at a new preview".formatted(call.id()));
            return;
          } else if (verdict == Verdict.DONE) {
            stopped.ifPresent(it -> parts.awards().revoke(it.record()));
            desk.readers().changed(call.id());
          }
          replies.answer(caller, new Answer.Taken(call.number()));
        });
  }

  void setRetention(PeerId caller, Call.SetRetention call) {
    KindRetention it = call.retention();
    if (it.millis() != 0
        && (it.millis() < KindRetention.MIN_MILLIS || it.millis() > KindRetention.MAX_MILLIS)) {
      replies.refuse(
          caller,
          call,
          Reason.INVALID,
          "the retention of kind '%s' is %s ms; choose 1 s to 3,650 days"
              .formatted(it.kind(), it.millis()));
      return;
    }
    // The leader keeps this rule, so that it also holds while replicas of 0.4 apply the log.
    if (state.kept().retentions().yieldsToCode(it)
        || (it.source() == KindRetention.Source.TYPED && uncommittedOfCode.contains(it.kind()))) {
      replies.answer(caller, new Answer.Taken(call.number()));
      return;
    }
    boolean isOfCode = it.source() == KindRetention.Source.CODE;
    if (isOfCode) {
      uncommittedOfCode.add(it.kind());
    }
    Draft draft = desk.draft();
    draft.entry.add(new Change.SetRetention(it));
    draft.then(
        verdict -> {
          if (isOfCode) {
            uncommittedOfCode.remove(it.kind());
          }
          if (verdict == Verdict.DONE) {
            replies.answer(caller, new Answer.Taken(call.number()));
          } else {
            replies.refuse(
                caller,
                call,
                Reason.INVALID,
                "%s kinds have a retention of their own, and kind '%s' cannot get one; remove another first"
                    .formatted(KindRetention.MAX_KINDS, it.kind()));
          }
        });
  }

  void setCompat(PeerId caller, Call.SetCompat call) {
    Draft draft = desk.draft();
    draft.entry.add(new Change.SetCompat(call.kind(), call.compat()));
    draft.then(
        verdict -> {
          if (verdict == Verdict.DONE) {
            replies.answer(caller, new Answer.Taken(call.number()));
          } else {
            replies.refuse(
                caller,
                call,
                Reason.INVALID,
                "%s kinds keep the rules of 0.4, and kind '%s' cannot join them; set another kind to 0.5 first"
                    .formatted(Compat.MAX_KINDS, call.kind()));
          }
        });
  }
}
