package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.Reason;
import dev.mesh.protocols.tasks.Answer.TaskView;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.desk.Desk.Lookup;
import dev.mesh.protocols.tasks.ledger.EndedIndex;
import dev.mesh.protocols.tasks.ledger.LedgerState;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Collects the answers to calls until the host takes them. Ended tasks are on disk, so a call about
 * an ended task becomes a {@link Lookup} for the host.
 */
final class Replies {
  private final LedgerState state;
  private final TaskQueue queue;
  private final Awards awards;

  private Map<PeerId, List<Answer>> answers = new LinkedHashMap<>();
  private List<Lookup> lookups = new ArrayList<>();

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

  List<Lookup> takeLookups() {
    List<Lookup> taken = lookups;
    lookups = new ArrayList<>();
    return taken;
  }

  /** Answers with the present state of a task. */
  void find(PeerId caller, Call call, String id) {
    Optional<TaskRecord> open = state.openTask(id);
    if (open.isPresent()) {
      answer(caller, new Answer.Found(call.number(), view(open.get()), true));
    } else {
      lookUp(caller, call, id);
    }
  }

  /** Answers a call for a task that is not open. */
  void lookUp(PeerId caller, Call call, String id) {
    int page = state.ended().pageOf(id);
    if (page == EndedIndex.UNKNOWN) {
      refuse(caller, call, Reason.NOT_FOUND, "there is no task '" + id + "'");
    } else if (!state.ended().isKept(page)) {
      String message = "task '" + id + "' has ended and is no longer kept (mesh.tasks.retention)";
      refuse(caller, call, Reason.GONE, message);
    } else {
      lookups.add(new Lookup.Find(caller, call, id, page));
    }
  }

  /** Answers with the open tasks that match. The host adds the ended ones. */
  void list(PeerId caller, Call.ListTasks call) {
    lookups.add(new Lookup.AddEnded(caller, call, openTasks(call.filter())));
  }

  private List<TaskView> openTasks(Call.Filter filter) {
    TreeMap<String, TaskView> first = new TreeMap<>();
    for (TaskRecord task : state.openTasks()) {
      boolean isFull = first.size() == filter.limit();
      if (!isFull || task.id().compareTo(first.lastKey()) < 0) {
        TaskView view = view(task).brief();
        if (filter.accepts(view)) {
          first.put(task.id(), view);
          if (isFull) {
            first.pollLastEntry();
          }
        }
      }
    }
    return List.copyOf(first.values());
  }

  TaskView view(TaskRecord task) {
    if (task.isHeld()) {
      return awards.view(task);
    }
    return new TaskView(task, 0, Optional.empty(), Optional.of(queue.why(task)));
  }

  void answer(PeerId caller, Answer answer) {
    answers.computeIfAbsent(caller, any -> new ArrayList<>()).add(answer);
  }

  void refuse(PeerId caller, Call call, Reason reason, String message) {
    answer(caller, new Answer.Refused(call.number(), reason, message));
  }
}
