package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/** The calls that wait until all tasks of a task group have ended. */
final class TaskGroupWaiters {
  /**
   * A waiting call.
   *
   * @param until the time at which the call is answered even if tasks are still open
   */
  private record Waiter(PeerId caller, long call, long until) {}

  private final LedgerState state;
  private final BiConsumer<PeerId, Answer> answers;
  private final Map<String, List<Waiter>> waiting = new HashMap<>();

  /**
   * @param answers sends an answer to a caller
   */
  TaskGroupWaiters(LedgerState state, BiConsumer<PeerId, Answer> answers) {
    this.state = state;
    this.answers = answers;
  }

  /**
   * Adds a call for a known group. The call is answered when the group has no open task, or at
   * {@code until}.
   */
  void add(String group, PeerId caller, long call, long until) {
    List<Waiter> all = waiting.computeIfAbsent(group, any -> new ArrayList<>(1));
    if (all.stream().noneMatch(known -> known.caller().equals(caller) && known.call() == call)) {
      all.add(new Waiter(caller, call, until)); // a repeated call keeps its time
    }
  }

  /** Answers the calls for the task's group if this was the last open task. */
  void ended(TaskContent task) {
    if (!waiting.isEmpty()) {
      task.readGroup().ifPresent(group -> answer(group, waiter -> false));
    }
  }

  /** Answers the calls whose time is over, and those for groups without open tasks. */
  void tick(long now) {
    List.copyOf(waiting.keySet()).forEach(group -> answer(group, it -> it.until() <= now));
  }

  private void answer(String name, Predicate<Waiter> isOver) {
    List<Waiter> all = waiting.get(name);
    if (all == null) {
      return;
    }
    TaskGroup group = state.group(name).orElse(TaskGroup.EMPTY); // its ended tasks were forgotten
    Predicate<Waiter> isReady = isOver.or(waiter -> group.open() == 0);
    all.stream()
        .filter(isReady)
        .forEach(it -> answers.accept(it.caller(), new Answer.FoundGroup(it.call(), group)));
    all.removeIf(isReady);
    if (all.isEmpty()) {
      waiting.remove(name);
    }
  }
}
