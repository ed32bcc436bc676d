package dev.mesh.task.ledger;

import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.OwnId;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntSupplier;

/**
 * Converts what a handler reports to the form that the ledger keeps.
 *
 * @param refusal says why the mesh does not accept a task
 * @param level gives the feature level of the mesh
 */
public record StepCommands(Function<Task, Optional<TasksException>> refusal, IntSupplier level) {

  public Result resultOf(String id, long token, RunOutput report) {
    return new Result(id, token, 0, report.outcome(), report.output(), of(id, report.requests()));
  }

  public List<StepCommand> of(String parent, List<StepRequest> requests) {
    return requests.isEmpty()
        ? List.of()
        : requests.stream()
            .map(it ->
                it instanceof StepRequest.Child child
                    ? of(parent, child)
                    : ((StepRequest.Plain) it).command())
            .toList();
  }

  private StepCommand of(String parent, StepRequest.Child child) {
    if (child.task().metadata().startAgain().isPresent()) {
      return new StepCommand.RefuseChild(
          child.name(),
          child.check(),
          "a child cannot have 'again'; start that task in a step, with the step's idempotency key as the request id");
    }
    try {
      // This id serves only the checks, which put the key before it. The ledger chooses the true
      // one.
      int room =
          EntryNames.MAX_CHILD_ID - child.task().metadata().turns().key().orElse("").length();
      String id = EntryNames.shortened(EntryNames.childId(parent, child.name()), room);
      Task task = withOwnKeyWait(child.task()).id(child.hasOwnId() ? child.task().id() : id);
      Optional<TasksException> why = refusal.apply(task);
      if (why.isPresent()) {
        throw why.get();
      }
      Optional<TaskContent> notification =
          task.relations().notifyUrl().map(url -> TaskContents.of(Notification.after(task, url)));
      TaskContent content = TaskContents.of(task);
      if (child.hasOwnId()) {
        content =
            content.with(content.readSpec().with(content.readQueueing().with(OwnId.of(task.id()))));
      }
      return new StepCommand.StartChild(
          child.name(),
          child.check(),
          child.isDetached(),
          child.isOwned() || !child.isDetached(),
          content,
          notification);
    } catch (TasksException e) {
      return new StepCommand.RefuseChild(child.name(), child.check(), e.getMessage());
    }
  }

  /**
   * The ledger takes the default for a wait without a bound, so the same wish must differ from it.
   */
  private static Task withOwnKeyWait(Task child) {
    Duration usual = Duration.ofMillis(Serial.DEFAULT_WAIT_MILLIS);
    return child.metadata().turns().keyWait().equals(Optional.of(usual))
        ? child.keyWait(usual.plusMillis(1))
        : child;
  }
}
