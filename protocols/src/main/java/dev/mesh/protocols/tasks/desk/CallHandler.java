package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.Reason;
import dev.mesh.protocols.tasks.Answer.TaskView;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.WorkerReport.Result;
import dev.mesh.protocols.tasks.desk.Desk.Lookup;
import dev.mesh.protocols.tasks.desk.Drafts.Draft;
import dev.mesh.protocols.tasks.ledger.EndedIndex;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.LedgerState;
import dev.mesh.protocols.tasks.ledger.Predecessors;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.TaskSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Handles the calls of applications on the ledger, at its leader. */
final class CallHandler {
  private final Desk desk;
  private final LedgerState state;
  private final long maxOpenBytes;
  private final TaskQueue queue;
  private final Awards awards;
  private final Results results;
  private final Waiters waiters = new Waiters(this::answer);
  private final TaskGroupWaiters groupWaiters;
  private final Timers overdue = new Timers();
  private final Claims claims;

  /** The size of submitted tasks that are not committed yet. */
  private long submittedBytes;

  // Collected for the next turn of the host.
  private Map<PeerId, List<Answer>> answers = new LinkedHashMap<>();
  private List<Lookup> lookups = new ArrayList<>();

  CallHandler(
      Desk desk,
      LedgerState state,
      long maxOpenBytes,
      TaskQueue queue,
      Awards awards,
      Results results) {
    this.desk = desk;
    this.state = state;
    this.maxOpenBytes = maxOpenBytes;
    this.queue = queue;
    this.awards = awards;
    this.results = results;
    this.claims = new Claims(state, queue, this::answer);
    this.groupWaiters = new TaskGroupWaiters(state, this::answer);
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

  /** Awards waiting tasks to programs that have claimed some. */
  void assignClaimed() {
    claims.assign();
  }

  Set<String> takeUnusedSessions(Set<String> inUse) {
    return claims.takeUnusedSessions(inUse);
  }

  /** Returns whether {@link #tick} has nothing to do while no task is open. */
  boolean isIdle() {
    return claims.isEmpty();
  }

  /** Answers the calls whose wait is over. */
  void tick(long now) {
    groupWaiters.tick(now);
    claims.tick(now);
    overdue.fire(
        now, id -> state.openTask(id).ifPresent(it -> waiters.answerOverdue(view(it), now)));
  }

  /** Answers the calls that wait for the end of a task or of its group. */
  void ended(TaskRecord task) {
    waiters.ended(task);
    groupWaiters.ended(task.content());
  }

  void receive(PeerId caller, Call call) {
    if (call instanceof Call.Submit it) {
      submit(caller, it);
    } else if (call instanceof Call.Get it) {
      get(caller, it);
    } else if (call instanceof Call.Cancel it) {
      cancel(caller, it);
    } else if (call instanceof Call.Retry it) {
      retry(caller, it);
    } else if (call instanceof Call.Signal it) {
      signal(caller, it);
    } else if (call instanceof Call.Claim it) {
      claims.add(caller, it, timeAfter(it.waitMillis()));
    } else if (call instanceof Call.Assign it) {
      assign(caller, it);
    } else if (call instanceof Call.Progress it) {
      progress(caller, it);
    } else if (call instanceof Call.Finish it) {
      finish(caller, it);
    } else if (call instanceof Call.ListTasks it) {
      lookups.add(new Lookup.AddEnded(caller, it, openTasks(it.filter())));
    } else if (call instanceof Call.SetPaused it) {
      pause(caller, it);
    } else if (call instanceof Call.GetPaused it) {
      answer(caller, new Answer.Paused(it.number(), state.paused()));
    } else if (call instanceof Call.GetGroup it) {
      getGroup(caller, it, it.group(), it.waitMillis());
    } else if (call instanceof Call.CancelGroup it) {
      cancelGroup(it.group());
      getGroup(caller, it, it.group(), Call.Get.UNTIL_END);
    }
  }

  private void submit(PeerId caller, Call.Submit call) {
    TaskSpec spec = call.content().readSpec();
    long bytes = (long) call.id().length() + call.content().length();
    boolean known =
        state.openTask(call.id()).isPresent()
            || state.ended().pageOf(call.id()) != EndedIndex.UNKNOWN;
    if (!known && spec.deadline() <= desk.now()) {
      String deadline = Instant.ofEpochMilli(spec.deadline()).toString();
      String message = "the deadline of task '%s', %s, has passed".formatted(call.id(), deadline);
      refuse(caller, call, Reason.INVALID, message);
    } else if (!known && !hasRoom(bytes, openAncestors(call.id()))) {
      String message =
          "%d tasks are open; submit again when some have ended"
              .formatted(state.openTasks().size());
      refuse(caller, call, Reason.FULL, message);
    } else {
      submit(caller, call, spec, bytes);
    }
  }

  /**
   * Returns whether the ledger has room. The limit grows by {@code maxOpenBytes} for each open task
   * that needs these bytes in order to end: otherwise, a full ledger might never have room again.
   *
   * @param depth the number of open tasks that need these bytes, directly or through others
   */
  private boolean hasRoom(long bytes, int depth) {
    return state.heapBytes() + submittedBytes + bytes <= maxOpenBytes * (1 + depth);
  }

  /**
   * Counts the open tasks whose handlers run task {@code id} as a child, directly or through
   * others. The id of a task begins with the ids of these ancestors.
   */
  private int openAncestors(String id) {
    int count = 0;
    String parent = id;
    while (parent.contains(":")) {
      parent = parent.substring(0, parent.lastIndexOf(':'));
      count += state.openTask(parent).isPresent() ? 1 : 0;
    }
    return count;
  }

  private void submit(PeerId caller, Call.Submit call, TaskSpec spec, long bytes) {
    Optional<WorkerAccount> winner = queue.choose(call.id(), spec);
    winner.ifPresent(WorkerAccount::pledge);
    submittedBytes += bytes;
    Draft draft = desk.draft();
    draft.entry.submit(call.id(), call.content(), winner.map(WorkerAccount::id));
    draft.then(
        verdict -> {
          submittedBytes -= bytes;
          winner.ifPresent(WorkerAccount::release);
          submitted(caller, call, spec, verdict);
        });
  }

  private void submitted(PeerId caller, Call.Submit call, TaskSpec spec, Verdict verdict) {
    Optional<TaskRecord> task = state.openTask(call.id());
    if (verdict == Verdict.CONFLICT) {
      refuse(caller, call, Reason.CONFLICT, conflict(call.id()));
    } else if (verdict == Verdict.NO_PREDECESSOR) {
      refuse(caller, call, Reason.NO_PREDECESSOR, noPredecessor(call.id(), spec.after()));
    } else if (task.isEmpty()) {
      lookUp(caller, call, call.id());
    } else {
      if (verdict == Verdict.DONE) {
        desk.accepted(task.get(), spec);
      }
      acknowledge(caller, call, task.get(), verdict == Verdict.EXISTS);
    }
  }

  private void acknowledge(PeerId caller, Call.Submit call, TaskRecord task, boolean existing) {
    if (call.untilEnd()) {
      waiters.add(call.id(), caller, call.number(), existing, Long.MAX_VALUE);
    }
    if (existing) {
      answer(caller, new Answer.Found(call.number(), view(task), true));
    } else {
      answer(caller, new Answer.Taken(call.number()));
    }
  }

  private String noPredecessor(String id, Predecessors after) {
    // If all predecessors are known by now, then one was submitted later in the same entry.
    String missing = Collections.max(after.tasks(), Comparator.comparingLong(this::order));
    return "task '%s' cannot wait for task '%s', which was not submitted before it; submit '%s' first"
        .formatted(id, missing, missing);
  }

  private long order(String id) {
    return state.isKnown(id)
        ? state.openTask(id).map(TaskRecord::order).orElse(-1L)
        : Long.MAX_VALUE;
  }

  /** Returns the error message for an id that another task has. */
  static String conflict(String id) {
    return "another task already has the id '" + id + "'; choose another id";
  }

  private void get(PeerId caller, Call.Get call) {
    Optional<TaskRecord> task = state.openTask(call.id());
    if (task.isEmpty()) {
      lookUp(caller, call, call.id());
    } else if (call.waitMillis() > 0) {
      long until = timeAfter(call.waitMillis());
      if (waiters.add(call.id(), caller, call.number(), true, until)) {
        overdue.add(until, call.id());
      }
    } else {
      answer(caller, new Answer.Found(call.number(), view(task.get()), true));
    }
  }

  /** Returns the time at which a wait is over. */
  private long timeAfter(long waitMillis) {
    return waitMillis == Call.Get.UNTIL_END ? Long.MAX_VALUE : desk.now() + waitMillis;
  }

  private void cancel(PeerId caller, Call.Cancel call) {
    Optional<TaskRecord> task = state.openTask(call.id());
    if (task.isEmpty()) {
      lookUp(caller, call, call.id());
    } else {
      waiters.add(call.id(), caller, call.number(), true, Long.MAX_VALUE);
      cancel(task.get());
    }
  }

  private void cancel(TaskRecord task) {
    End end = new End(Status.CANCELLED, Bytes.EMPTY, 0, desk.now());
    desk.end(task, 0, end, verdict -> awards.revoke(task));
  }

  private void getGroup(PeerId caller, Call call, String name, long waitMillis) {
    Optional<TaskGroup> group = state.group(name);
    if (group.isEmpty()) {
      String message =
          "the mesh keeps no task of the group '%s' (mesh.tasks.retention)".formatted(name);
      refuse(caller, call, Reason.NOT_FOUND, message);
    } else if (group.get().open() == 0 || waitMillis == 0) {
      answer(caller, new Answer.FoundGroup(call.number(), group.get()));
    } else {
      groupWaiters.add(name, caller, call.number(), timeAfter(waitMillis));
    }
  }

  private void cancelGroup(String name) {
    Optional<String> group = Optional.of(name);
    state.openTasks().stream()
        .filter(task -> task.content().readGroup().equals(group))
        .forEach(this::cancel);
  }

  /** Looks for the failed task. If there is one, the host calls {@link #reopen}. */
  private void retry(PeerId caller, Call.Retry call) {
    find(caller, call, call.id());
  }

  /**
   * Runs a failed task again.
   *
   * @param failed the task's record, which the host has looked up
   */
  void reopen(PeerId caller, Call.Retry call, TaskRecord failed) {
    Draft draft = desk.draft();
    draft.entry.reopen(failed);
    draft.then(
        verdict -> {
          if (verdict == Verdict.DONE) {
            state.openTask(call.id()).ifPresent(it -> desk.accepted(it, it.content().readSpec()));
          }
          retry(caller, call); // answers with the present state
        });
  }

  private void signal(PeerId caller, Call.Signal call) {
    if (!hasRoom(call.value().length(), 1)) {
      refuse(caller, call, Reason.FULL, "the open tasks take too much memory; try again later");
      return;
    }
    Draft draft = desk.draft();
    draft.entry.signal(call.id(), Step.signal(call.name(), desk.now(), call.value()));
    draft.then(
        verdict -> {
          Optional<TaskRecord> task = state.openTask(call.id());
          if (task.isEmpty() || verdict == Verdict.STALE) {
            lookUp(caller, call, call.id());
          } else if (verdict == Verdict.DONE || verdict == Verdict.EXISTS) {
            if (verdict == Verdict.DONE) {
              queue.signalled(task.get(), call.name());
            }
            answer(caller, new Answer.Found(call.number(), view(task.get()), true));
          } else if (verdict == Verdict.CONFLICT) {
            String message =
                "task '%s' has the signal '%s' already, with another value; choose another name"
                    .formatted(call.id(), call.name());
            refuse(caller, call, Reason.CONFLICT, message);
          } else {
            String message =
                "task '%s' has no room for the signal '%s': a task can have %d signals with %d bytes"
                    .formatted(call.id(), call.name(), Steps.MAX, Steps.MAX_BYTES);
            refuse(caller, call, Reason.INVALID, message);
          }
        });
  }

  /** Answers with the task, whose award shows whether the peer has got it. */
  private void assign(PeerId caller, Call.Assign call) {
    queue
        .assignTo(call.id(), call.peer(), () -> find(caller, call, call.id()))
        .ifPresent(
            why ->
                refuse(
                    caller,
                    call,
                    Reason.CONFLICT,
                    "task '%s' cannot go to peer %s: %s".formatted(call.id(), call.peer(), why)));
  }

  /** Answers with the task. Its token shows the program whether it still holds the task. */
  private void progress(PeerId caller, Call.Progress call) {
    Optional<TaskRecord> task = state.openTask(call.id());
    task.filter(it -> it.isHeld() && it.accepts(call.token()))
        .ifPresent(it -> awards.onProgress(it, call.progress(), desk.now()));
    find(caller, call, call.id());
  }

  /** Answers with the task, whose token shows the program whether its result counts. */
  private void finish(PeerId caller, Call.Finish call) {
    Result result = call.result();
    Optional<TaskRecord> task =
        state.openTask(result.id()).filter(it -> it.accepts(result.token()));
    if (task.isPresent()) {
      long startedAt = task.get().award().orElseThrow().at();
      results.settle(
          task.get(), result.startedAt(startedAt), verdict -> find(caller, call, result.id()));
    } else {
      find(caller, call, result.id());
    }
  }

  /** Answers with the present state of a task. */
  private void find(PeerId caller, Call call, String id) {
    Optional<TaskRecord> open = state.openTask(id);
    if (open.isPresent()) {
      answer(caller, new Answer.Found(call.number(), view(open.get()), true));
    } else {
      lookUp(caller, call, id);
    }
  }

  private void pause(PeerId caller, Call.SetPaused call) {
    Draft draft = desk.draft();
    draft.entry.pause(call.kind(), call.paused());
    draft.then(
        verdict -> {
          desk.updateWaiting();
          if (verdict == Verdict.DONE) {
            answer(caller, new Answer.Paused(call.number(), state.paused()));
          } else {
            String message =
                "%d kinds are paused, and kind '%s' cannot be: resume another one first"
                    .formatted(LedgerState.MAX_PAUSED, call.kind());
            refuse(caller, call, Reason.INVALID, message);
          }
        });
  }

  /** Answers a call for a task that is not open. */
  private void lookUp(PeerId caller, Call call, String id) {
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

  private TaskView view(TaskRecord task) {
    if (task.isHeld()) {
      return awards.view(task);
    }
    return new TaskView(task, 0, Optional.empty(), Optional.of(queue.why(task)));
  }

  private void answer(PeerId caller, Answer answer) {
    answers.computeIfAbsent(caller, any -> new ArrayList<>()).add(answer);
  }

  private void refuse(PeerId caller, Call call, Reason reason, String message) {
    answer(caller, new Answer.Refused(call.number(), reason, message));
  }
}
