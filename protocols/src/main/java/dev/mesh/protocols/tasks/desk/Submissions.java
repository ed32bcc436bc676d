package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.Reason;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.desk.Drafts.Draft;
import dev.mesh.protocols.tasks.ledger.EndedIndex;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.LedgerState;
import dev.mesh.protocols.tasks.ledger.Predecessors;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskSpec;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.Optional;

/** Accepts new tasks into the ledger, or refuses them. */
final class Submissions {
  private final Desk desk;
  private final LedgerState state;
  private final long maxOpenBytes;
  private final TaskQueue queue;
  private final Waiters waiters;
  private final Replies replies;

  /** The size of submitted tasks that are not committed yet. */
  private long submittedBytes;

  Submissions(
      Desk desk,
      LedgerState state,
      long maxOpenBytes,
      TaskQueue queue,
      Waiters waiters,
      Replies replies) {
    this.desk = desk;
    this.state = state;
    this.maxOpenBytes = maxOpenBytes;
    this.queue = queue;
    this.waiters = waiters;
    this.replies = replies;
  }

  void submit(PeerId caller, Call.Submit call) {
    try {
      // In the log, an unreadable task would stop the replicas.
      TaskSpec.checkReadable(call.content().spec());
    } catch (MalformedException e) {
      String message =
          "the ledger's leader cannot read task '%s': %s; run the same build at all peers"
              .formatted(call.id(), e.getMessage());
      replies.refuse(caller, call, Reason.INVALID, message);
      return;
    }
    TaskSpec spec = call.content().readSpec();
    long bytes = (long) call.id().length() + call.content().length();
    boolean known =
        state.openTask(call.id()).isPresent()
            || state.ended().pageOf(call.id()) != EndedIndex.UNKNOWN;
    if (!known && spec.deadline() <= desk.now()) {
      String deadline = Instant.ofEpochMilli(spec.deadline()).toString();
      String message = "the deadline of task '%s', %s, has passed".formatted(call.id(), deadline);
      replies.refuse(caller, call, Reason.INVALID, message);
    } else if (!known && !hasRoom(bytes, openAncestors(call.id()))) {
      String message =
          "%d tasks are open; submit again when some have ended"
              .formatted(state.openTasks().size());
      replies.refuse(caller, call, Reason.FULL, message);
    } else {
      submit(caller, call, spec, bytes);
    }
  }

  /**
   * Returns whether the ledger has room for {@code bytes} more. An open task may be unable to end
   * until the new data, such as a child task, is stored. The limit grows by {@code maxOpenBytes}
   * for each such open task; otherwise, a full ledger could deadlock.
   *
   * @param depth the number of open tasks that need these bytes, directly or through their child
   *     tasks
   */
  boolean hasRoom(long bytes, int depth) {
    return state.heapBytes() + submittedBytes + bytes <= maxOpenBytes * (1 + depth);
  }

  /**
   * Counts the open ancestors of task {@code id}: the task whose handler started it, that task's
   * parent, and so on. The id of a task begins with the ids of these ancestors.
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
      replies.refuse(caller, call, Reason.CONFLICT, conflict(call.id()));
    } else if (verdict == Verdict.NO_PREDECESSOR) {
      replies.refuse(caller, call, Reason.NO_PREDECESSOR, noPredecessor(call.id(), spec.after()));
    } else if (task.isEmpty()) {
      replies.lookUp(caller, call, call.id());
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
      replies.answer(caller, new Answer.Found(call.number(), replies.view(task), true));
    } else {
      replies.answer(caller, new Answer.Taken(call.number()));
    }
  }

  private String noPredecessor(String id, Predecessors after) {
    // Name an unknown predecessor. If all are known by now, name the newest predecessor:
    // it was submitted after this task, in the same log entry.
    String missing = Collections.max(after.tasks(), Comparator.comparingLong(this::order));
    return "task '%s' cannot wait for task '%s', which was not submitted before it; submit '%s' first"
        .formatted(id, missing, missing);
  }

  private long order(String id) {
    return state.isKnown(id)
        ? state.openTask(id).map(TaskRecord::order).orElse(-1L)
        : Long.MAX_VALUE;
  }

  /** Returns the error message for a task id that is already in use. */
  static String conflict(String id) {
    return "another task already has the id '" + id + "'; choose another id";
  }
}
