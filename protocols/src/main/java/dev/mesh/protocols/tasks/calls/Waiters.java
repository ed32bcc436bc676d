package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.Call;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** The calls that wait for the end of a task. */
final class Waiters {
  /**
   * A waiting call.
   *
   * @param existing whether the ledger had the task before this call
   * @param showsPayload whether the answer has the task's payload
   * @param until the time at which the call is answered even if the task is still open
   */
  private record Waiter(
      PeerId caller, long call, boolean existing, boolean showsPayload, long until) {}

  private final BiConsumer<PeerId, Answer> answers;
  private final Map<String, List<Waiter>> byTask = new HashMap<>();

  /**
   * @param answers sends an answer to a caller
   */
  Waiters(BiConsumer<PeerId, Answer> answers) {
    this.answers = answers;
  }

  /** Adds a call unless it is a repeated one. Returns whether it is new. */
  boolean add(String task, PeerId caller, Call call, boolean existing, long until) {
    List<Waiter> all = byTask.computeIfAbsent(task, any -> new ArrayList<>(1));
    if (all.stream()
        .anyMatch(known -> known.caller().equals(caller) && known.call() == call.number())) {
      return false;
    }
    return all.add(new Waiter(caller, call.number(), existing, call.withPayload(), until));
  }

  /** Drops a call that no longer waits. */
  void remove(String task, PeerId caller, long call) {
    List<Waiter> all = byTask.get(task);
    if (all != null) {
      all.removeIf(it -> it.call() == call && it.caller().equals(caller));
    }
  }

  boolean has(String task) {
    return byTask.containsKey(task);
  }

  /** Answers all calls that wait for a task. */
  void ended(TaskRecord task) {
    List<Waiter> all = byTask.remove(task.id());
    if (all != null) {
      all.forEach(waiter -> answer(waiter, TaskView.of(task)));
    }
  }

  /** Answers the calls that have timed out while waiting for an open task. */
  void answerOverdue(TaskView task, long now) {
    List<Waiter> all = byTask.get(task.record().id());
    if (all != null) {
      all.stream().filter(it -> it.until() <= now).forEach(it -> answer(it, task));
      all.removeIf(it -> it.until() <= now);
    }
  }

  private void answer(Waiter waiter, TaskView task) {
    TaskView shown = waiter.showsPayload() ? task : task.withoutPayload();
    answers.accept(waiter.caller(), new Answer.Found(waiter.call(), shown, waiter.existing()));
  }
}
