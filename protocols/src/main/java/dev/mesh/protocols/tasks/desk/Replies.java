package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.Lookup;
import dev.mesh.protocols.tasks.state.TaskLists;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects the answers to calls until the host takes them. */
final class Replies {
  private final LedgerState state;
  private final TaskQueue queue;
  private final Awards awards;
  private Map<PeerId, List<Answer>> answers = new LinkedHashMap<>();
  private List<Desk.Read> reads = new ArrayList<>();

  Replies(LedgerState state, TaskQueue queue, Awards awards) {
    this.state = state;
    this.queue = queue;
    this.awards = awards;
  }

  Map<PeerId, List<Answer>> takeAnswers() {
    Map<PeerId, List<Answer>> taken = answers;
    answers = new LinkedHashMap<>();
    return taken;
  }

  List<Desk.Read> takeReads() {
    List<Desk.Read> taken = reads;
    reads = new ArrayList<>();
    return taken;
  }

  /** Answers with the present state of a task. */
  void find(PeerId caller, Call call, String id) {
    answer(caller, Lookup.find(state, call, id, this::view));
  }

  void list(PeerId caller, Call.ListTasks call) {
    answer(caller, TaskLists.list(state, call, this::view));
  }

  void list(PeerId caller, Call.FindTasks call) {
    answer(caller, TaskLists.list(state, call, this::view));
  }

  /** Answers with a page of a history, with at least one entry if there is one. */
  void history(PeerId caller, Call call, TaskRecord task, int from) {
    List<HistoryEntry> all = task.history().entries();
    List<HistoryEntry> page = task.history().page(from, 2 * state.bounds().pageBytes());
    page = page.isEmpty() && from < all.size() ? List.of(all.get(from)) : page;
    boolean isCut = from + page.size() < all.size();
    answer(
        caller,
        new Answer.History(
            call.number(), task.isOpen() ? state.shared().forHandler(task, page) : page, isCut));
  }

  void answer(PeerId caller, Lookup lookup) {
    if (lookup.readsDisk()) {
      reads.add(new Desk.Read(caller, lookup.answer()));
    } else {
      answer(caller, lookup.answer().get());
    }
  }

  /** Returns the view of an open task. */
  TaskView view(TaskRow task) {
    return task.record().isHeld() ? awards.view(task.record()) : queue.view(task);
  }

  void answer(PeerId caller, Answer answer) {
    answers.computeIfAbsent(caller, any -> new ArrayList<>()).add(answer);
  }

  void refuse(PeerId caller, Call call, Reason reason, String message) {
    answer(caller, new Answer.Refused(call.number(), reason, message));
  }
}
