package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.dispatch.Awards;
import dev.mesh.protocols.tasks.dispatch.Dispatch;
import dev.mesh.protocols.tasks.dispatch.TaskQueue;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.Defect;
import dev.mesh.protocols.tasks.ledger.RetentionRisk;
import dev.mesh.protocols.tasks.ledger.Risk;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.Lookup;
import dev.mesh.protocols.tasks.state.TaskLists;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;

/** Answers calls with tasks as the leader sees them. */
final class Replies {
  private final AnswerQueue answers;
  private final LedgerState state;
  private final TaskQueue queue;
  private final Awards awards;

  Replies(Books books, Dispatch dispatch) {
    this.answers = books.answers();
    this.state = books.state();
    this.queue = dispatch.queue();
    this.awards = dispatch.awards();
  }

  /** Answers with the present state of a task. */
  void find(PeerId caller, Call call, String id) {
    answers.send(caller, Lookup.find(state, call, id, this::view));
  }

  void list(PeerId caller, ListCall.ListTasks call) {
    answers.send(caller, TaskLists.list(state, call, this::view));
  }

  void list(PeerId caller, ListCall.FindTasks call) {
    answers.send(caller, TaskLists.list(state, call, this::view));
  }

  void listRisks(PeerId caller, ListCall.GetRisks call, List<RetentionRisk> retentions) {
    answers.send(
        caller,
        new Answer.AtRisk(
            call.number(),
            state.risks().longHistories(),
            state.risks().stopping(),
            state.defects().counts().keySet().stream()
                .limit(Risk.MAX_LISTED)
                .map(this::defectOf)
                .toList(),
            retentions));
  }

  private Defect defectOf(String kind) {
    TaskRecord task = state.findBrief(state.defects().first(kind)).orElseThrow().record().brief();
    return new Defect(
        kind,
        state.defects().counts().get(kind),
        task.id(),
        task.tries().lastAttempt().map(Tries.Note::text).orElse(""));
  }

  /** Answers with a page of a history, with at least one entry if there is one. */
  void history(PeerId caller, Call call, TaskRecord task, int from) {
    List<HistoryEntry> all = task.history().entries();
    List<HistoryEntry> page = task.history().page(from, 2 * state.bounds().pageBytes());
    page = page.isEmpty() && from < all.size() ? List.of(all.get(from)) : page;
    boolean isCut = from + page.size() < all.size();
    answers.send(
        caller,
        new Answer.History(
            call.number(), task.isOpen() ? state.shared().forHandler(task, page) : page, isCut));
  }

  /** Returns the view of an open task. */
  TaskView view(TaskRow task) {
    return task.record().isHeld() ? awards.view(task.record()) : queue.view(task);
  }
}
