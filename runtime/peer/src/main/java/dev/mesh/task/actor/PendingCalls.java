package dev.mesh.task.actor;

import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * The callers at this peer that wait for an answer from a ledger. Used only by the {@link
 * CallsActor}. The callers continue on another thread, because their callbacks may take long.
 */
final class PendingCalls {
  private record Answered(TaskCall call, Answer answer) {}

  private final Executor callers;
  private final Map<Long, TaskCall> calls = new HashMap<>();

  /** The answers that {@link #complete} will pass on. */
  private List<Answered> answered = new ArrayList<>();

  PendingCalls(Executor callers) {
    this.callers = callers;
  }

  void add(TaskCall call) {
    calls.put(call.number, call);
  }

  void refuse(TaskCall call, String why) {
    TasksException reason = new TasksException(Code.TOO_MUCH, why);
    callers.execute(() -> call.completeExceptionally(reason));
  }

  /** Leaves out the calls whose callers have given up, and marks the others as sent. */
  List<Call> beginAttempts(List<Call> next) {
    List<Call> begun = new ArrayList<>(next.size());
    for (Call call : next) {
      TaskCall caller = calls.get(call.number());
      if (caller == null || caller.beginAttempt()) {
        begun.add(call);
      }
    }
    return begun;
  }

  void answer(Answer answer) {
    TaskCall call = calls.remove(answer.call());
    if (call != null) {
      answered.add(new Answered(call, answer));
    }
  }

  /** Notes that the ledger has no room for a task yet. The call stays pending. */
  void refusedForNow(Answer.Refused refused) {
    TaskCall call = calls.get(refused.call());
    if (call != null && refused.reason().isForNow()) {
      call.refusedForNow(refused.message());
    }
  }

  /** Returns the watch of a call that is still pending, only the first time. */
  Optional<TaskCall.Watch> takeWatch(long number) {
    TaskCall call = calls.get(number);
    return call == null ? Optional.empty() : call.takeWatch();
  }

  /** Removes a call whose caller has given up, and returns whether the call was pending. */
  boolean remove(TaskCall call) {
    return calls.remove(call.number) != null;
  }

  /** Completes the answered calls. */
  void complete() {
    if (!answered.isEmpty()) {
      List<Answered> batch = answered;
      answered = new ArrayList<>();
      callers.execute(() -> batch.forEach(it -> it.call().complete(it.answer())));
    }
  }
}
