package dev.mesh.task.calls;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.OnBehalf.Action;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Cancels and retries tasks for a caller, whose name then stays on these tasks. Below feature level
 * 3, the name is left out. Thread-safe.
 *
 * @param caller empty if the caller has no name
 */
public record NamedCalls(Tasks tasks, Optional<String> caller) {
  public CompletionStage<TaskView> cancel(String id, boolean ifOpen) {
    return ifOpen
        ? change(Action.CANCEL_IF_OPEN, id, tasks::cancelIfOpen)
        : change(Action.CANCEL, id, tasks::cancel);
  }

  public CompletionStage<TaskView> retry(String id) {
    return change(Action.RETRY, id, tasks::retry);
  }

  public CompletionStage<TaskGroup> cancelGroup(String name) {
    return naming()
        .map(it -> it.cancelGroup(name, named(Action.CANCEL_GROUP, name)))
        .orElseGet(() -> tasks.cancelGroup(name));
  }

  private CompletionStage<TaskView> change(
      Action action, String id, Function<String, CompletionStage<TaskView>> plain) {
    return naming().map(it -> it.change(id, named(action, id))).orElseGet(() -> plain.apply(id));
  }

  private Optional<MeshTasks> naming() {
    return caller.isPresent()
            && tasks instanceof MeshTasks it
            && Behaviour.NAMED_CALLERS.isAt(it.level())
        ? Optional.of(it)
        : Optional.empty();
  }

  private Function<Long, Call> named(Action action, String subject) {
    return number -> new Call.OnBehalf(number, caller.orElseThrow(), action, subject);
  }
}
