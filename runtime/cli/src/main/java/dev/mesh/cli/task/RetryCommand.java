package dev.mesh.cli.task;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.TaskText;
import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.Reply;
import dev.mesh.client.TaskCalls;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.json.StepFields;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mesh retry}: runs failed tasks again. */
@Command(
    name = "retry",
    description =
        "Run failed tasks again, predecessors first. Each task gets its full number of retries again.")
public final class RetryCommand implements Callable<Integer> {
  private static final String STORED_FAILURE =
      "mesh: step %2$s of task %1$s does not run again, because the handler has gone on from its failure; to run it again, use 'mesh repair rerun %1$s --from %2$s'";

  private static final Set<EntryKind> UNDO_MARKS =
      Set.of(EntryKind.UNWIND, EntryKind.UNWIND_CALL, EntryKind.UNDONE);

  @Spec private CommandSpec spec;
  @Mixin private ClientOptions mesh;

  @Parameters(arity = "0..*", paramLabel = "ID", description = "The ids of the tasks.")
  private List<String> ids = new ArrayList<>();

  @Option(
      names = "--all",
      description =
          "Retry all failed tasks that the mesh still keeps, except children whose parents have gone on from the failure, tasks that have passed their keys on, and exact tasks whose work is undone.")
  private boolean all;

  @Option(names = "--kind", description = "With --all: only tasks of this kind.")
  private String kind;

  @Option(names = "--group", description = "With --all: only tasks of this group.")
  private String group;

  @Option(
      names = "--dry-run",
      description = "Only print which tasks would run again, and what would stay wrong.")
  private boolean isDryRun;

  @Override
  public Integer call() {
    if (all == !ids.isEmpty()) {
      throw new ParameterException(spec.commandLine(), "name tasks by their ids, or give --all");
    }
    RemoteMesh client = new RemoteMesh(mesh.client());
    boolean complete = true;
    List<String> failed =
        all
            ? FailedTasks.ordered(
                    FailedTasks.list(client, group)
                        .filter(task -> kind == null || kind.equals(task.view().kind())))
                .toList()
            : FailedTasks.ordered(client, ids);
    if (failed.isEmpty()) {
      mesh.console().report("mesh: no such task has failed");
    }
    List<String> wanted = all ? FailedTasks.unhandled(client, failed) : failed;
    if (wanted.size() < failed.size()) {
      mesh.console()
          .report(
              "mesh: left out %d of %d tasks, because their parents have gone on from the failure; retry such a task by its id"
                  .formatted(failed.size() - wanted.size(), failed.size()));
    }
    int passed = 0;
    int refused = 0;
    for (String id : wanted) {
      try {
        complete &= retry(new TaskCalls(client.client()), id);
      } catch (ClientException e) {
        if (!e.code().equals(Optional.of("conflict"))) {
          throw e;
        } else if (all && Serial.keyOf(id).isPresent() && id.indexOf(':') < 0) {
          passed++;
        } else if (all) {
          refused++;
        } else {
          mesh.console().report("mesh: " + e.getMessage());
          complete = false;
        }
      }
    }
    if (passed > 0) {
      mesh.console()
          .report(
              "mesh: left out %d of %d tasks, because they have passed their keys on; submit such a task again under a new id"
                  .formatted(passed, failed.size()));
    }
    if (refused > 0) {
      mesh.console()
          .report(
              "mesh: left out %d of %d tasks, because the mesh refuses their retries; 'mesh retry ID' says why, and what to do"
                  .formatted(refused, failed.size()));
    }
    return complete ? ExitCode.DONE : ExitCode.FAILED;
  }

  private boolean retry(TaskCalls tasks, String id) {
    if (!all && reportIfOpen(tasks.get(id))) {
      return true;
    }
    Reply<TaskView> task = isDryRun ? tasks.get(id) : tasks.retry(id);
    Optional<String> refusal = StepFields.retryRefusalOf(task.value());
    if (refusal.isPresent()) {
      mesh.printIfJson(task.json());
      mesh.console().report("mesh: the mesh refuses a retry: " + refusal.get());
      return all;
    }
    TaskStatus status = task.value().status();
    boolean open = isDryRun ? status == TaskStatus.FAILED : !status.terminal();
    if (open || mesh.json()) {
      mesh.print(task.json(), (isDryRun ? "would retry " : "retrying ") + id);
    }
    if (!open) {
      mesh.console().report("mesh: task %s has not failed: it is %s".formatted(id, status.text()));
    } else {
      reportStoredFailure(task.value());
      task.value().warnings().forEach(it -> mesh.console().report("mesh: warning: " + it));
    }
    return open;
  }

  /** Says that an open task needs no retry, which the answer to a retry would not show. */
  private boolean reportIfOpen(Reply<TaskView> task) {
    TaskView view = task.value();
    if (view.status().terminal() || view.stale()) {
      return false;
    }
    mesh.printIfJson(task.json());
    mesh.console()
        .report(
            "mesh: task %s has not failed, so nothing changes: it is %s"
                .formatted(view.id(), TaskText.explain(mesh, view)));
    return true;
  }

  /**
   * Names the latest step whose failure a retry keeps, because a fix of it would have no effect. No
   * rerun can go on from a failure that undos have followed.
   */
  private void reportStoredFailure(TaskView task) {
    task.output().steps().stream()
        .map(TaskView.Step::name)
        .filter(it ->
            it.matches(EntryKind.FAILED.entry("[^:]+")) || UNDO_MARKS.contains(EntryKind.of(it)))
        .reduce((earlier, later) -> later)
        .filter(EntryKind.FAILED::matches)
        .map(it -> EntryKind.FAILED.subjectOf(it))
        .map(step -> STORED_FAILURE.formatted(task.id(), step))
        .ifPresent(mesh.console()::report);
  }
}
