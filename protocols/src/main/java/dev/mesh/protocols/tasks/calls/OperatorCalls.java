package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.books.TaskListener;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.dispatch.Awards;
import dev.mesh.protocols.tasks.dispatch.Chores;
import dev.mesh.protocols.tasks.dispatch.Dispatch;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.state.EndLists;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.RepairPlanner;
import dev.mesh.protocols.tasks.table.ExactKinds;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Handles the calls that read a whole history, repair a task, or set the retention of a kind. */
final class OperatorCalls {
  private final Drafts drafts;
  private final AnswerQueue answers;
  private final TaskListener listener;
  private final Awards awards;
  private final Chores chores;
  private final LedgerState state;
  private final Replies replies;
  private final Submissions submissions;

  /** The kind of each retention from code that is in the log, but not committed yet. */
  private final List<String> uncommittedOfCode = new ArrayList<>();

  OperatorCalls(Books books, Dispatch dispatch, Replies replies, Submissions submissions) {
    this.drafts = books.drafts();
    this.answers = books.answers();
    this.listener = books.listener();
    this.awards = dispatch.awards();
    this.chores = dispatch.chores();
    this.state = books.state();
    this.replies = replies;
    this.submissions = submissions;
  }

  void readHistory(PeerId caller, OperatorCall.ReadHistory call) {
    Optional<TaskRecord> task = state.kept().findWhole(call.id());
    if (task.isEmpty()) {
      replies.find(caller, call, call.id());
    } else if (state.kept().isWhole(task.get())) {
      replies.history(caller, call, task.get(), Math.max(0, call.from()));
    } else {
      answers.refuse(
          caller,
          call,
          Reason.GONE,
          "only previews are left of the history of task '%s'; the task itself shows them"
              .formatted(call.id()));
    }
  }

  /** The entry also moves the ledger's time past the latest end. */
  void markEnds(PeerId caller, ListCall.MarkEnds call) {
    Draft draft = drafts.latest();
    draft.entry.add(new Change.EndPage(state.ended().number()));
    draft.then(verdict -> answers.send(caller, EndLists.mark(state, call.number())));
  }

  void plan(PeerId caller, OperatorCall.PlanRepair call) {
    planOrRefuse(caller, call, call.id(), call.repair())
        .ifPresent(it -> answers.send(caller, new Answer.Planned(call.number(), it)));
  }

  private Optional<RepairPlan> planOrRefuse(PeerId caller, Call call, String id, Repair repair) {
    try {
      return Optional.of(RepairPlanner.plan(state, id, repair).plan());
    } catch (RepairPlanner.Refusal e) {
      answers.refuse(caller, call, e.reason(), e.getMessage());
      return Optional.empty();
    }
  }

  void repair(PeerId caller, OperatorCall.RepairTask call) {
    String name = "repair/" + caller.value() + "/" + call.number();
    if (state.isSealed(name)) {
      confirm(caller, call);
    } else {
      planOrRefuse(caller, call, call.id(), call.repair())
          .ifPresent(it -> write(caller, call, name, it));
    }
  }

  private void write(PeerId caller, OperatorCall.RepairTask call, String name, RepairPlan plan) {
    Optional<TaskRow> stopped = state.heldTask(call.id()).filter(any -> plan.stopsRun());
    Runnable release = submissions.reserve(plan.task());
    Draft draft = drafts.latest(state.bounds().lotBytes());
    draft.entry.add(new Change.RepairTask(call.id(), name, call.repair()));
    draft.then(verdict -> {
      release.run();
      if (verdict == Verdict.STALE) {
        answers.refuse(
            caller,
            call,
            Reason.CONFLICT,
            "task '%s' has changed just now; look at a new preview".formatted(call.id()));
        return;
      } else if (verdict == Verdict.DONE) {
        stopped.ifPresent(it -> awards.revoke(it.record()));
        listener.changed(call.id());
      }
      confirm(caller, call);
    });
  }

  /** Answers a repair that is done. A termination is done when its task has ended. */
  private void confirm(PeerId caller, OperatorCall.RepairTask call) {
    Runnable answer = () -> answers.send(caller, new Answer.Taken(call.number()));
    state
        .find(call.id())
        .filter(it -> it.record().isOpen() && it.record().history().has(EntryKind.TERMINATED))
        .ifPresentOrElse(it -> chores.cancel(it, "", verdict -> answer.run()), answer);
  }

  void declareExact(PeerId caller, OperatorCall.DeclareExact call) {
    Draft draft = drafts.latest();
    draft.entry.add(new Change.DeclareExact(call.kind()));
    draft.then(verdict -> {
      if (verdict == Verdict.DONE) {
        answers.send(caller, new Answer.Taken(call.number()));
      } else {
        answers.refuse(
            caller,
            call,
            Reason.INVALID,
            "%s kinds are known as exact, and kind '%s' cannot join them; give its handler a step"
                .formatted(ExactKinds.MAX, call.kind()));
      }
    });
  }

  void setRetention(PeerId caller, OperatorCall.SetRetention call) {
    KindRetention it = call.retention();
    if (it.millis() != 0
        && (it.millis() < KindRetention.MIN_MILLIS || it.millis() > KindRetention.MAX_MILLIS)) {
      answers.refuse(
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
      answers.send(caller, new Answer.Taken(call.number()));
      return;
    }
    boolean isOfCode = it.source() == KindRetention.Source.CODE;
    if (isOfCode) {
      uncommittedOfCode.add(it.kind());
    }
    Draft draft = drafts.latest();
    draft.entry.add(new Change.SetRetention(it));
    draft.then(verdict -> {
      if (isOfCode) {
        uncommittedOfCode.remove(it.kind());
      }
      if (verdict == Verdict.DONE) {
        answers.send(caller, new Answer.Taken(call.number()));
      } else {
        answers.refuse(
            caller,
            call,
            Reason.INVALID,
            "%s kinds have a retention of their own, and kind '%s' cannot get one; remove another first"
                .formatted(KindRetention.MAX_KINDS, it.kind()));
      }
    });
  }

  void setCompat(PeerId caller, OperatorCall.SetCompat call) {
    Draft draft = drafts.latest();
    draft.entry.add(new Change.SetCompat(call.kind(), call.compat()));
    draft.then(verdict -> {
      if (verdict == Verdict.DONE) {
        answers.send(caller, new Answer.Taken(call.number()));
      } else {
        answers.refuse(
            caller,
            call,
            Reason.INVALID,
            "%s kinds keep the rules of 0.4, and kind '%s' cannot join them; set another kind to 0.5 first"
                .formatted(Compat.MAX_KINDS, call.kind()));
      }
    });
  }
}
