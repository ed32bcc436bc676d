package dev.mesh.cli.task;

import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMesh;
import dev.mesh.protocols.tasks.caller.HandledFailures;
import dev.mesh.protocols.tasks.caller.RetryOrder;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Finds the failed tasks that the mesh still keeps. */
public final class FailedTasks {

  private FailedTasks() {}

  /**
   * Lists the failed tasks, one page at a time.
   *
   * @param group the task group to search; null to search all tasks
   */
  public static Stream<TaskDetails> list(RemoteMesh mesh, String group) {
    TaskSearch all = TaskSearch.all().status(TaskStatus.FAILED).limit(Tasks.MAX_LIST);
    TaskSearch first = group == null ? all : all.group(group);
    return Stream.iterate(
            mesh.search(first),
            Objects::nonNull,
            page -> page.next().map(first::after).map(mesh::search).orElse(null))
        .flatMap(page -> page.tasks().stream());
  }

  /**
   * Returns the ids of tasks in the {@link RetryOrder}. A command without predecessors needs no
   * other task, so its id is passed on at once, and takes no memory.
   */
  public static Stream<String> ordered(Stream<TaskDetails> tasks) {
    Map<String, List<String>> later = new LinkedHashMap<>();
    Stream<String> first =
        tasks.mapMulti((task, next) -> {
          if (task.view().kind().equals("exec") && task.after().isEmpty()) {
            next.accept(task.view().id());
          } else {
            later.put(task.view().id(), task.after());
          }
        });
    return Stream.concat(first, Stream.of(later).flatMap(all -> RetryOrder.of(all).stream()));
  }

  /** Returns the ids without the {@link HandledFailures}. */
  static List<String> unhandled(RemoteMesh mesh, List<String> ids) {
    Map<String, Boolean> marks = new HashMap<>();
    Predicate<String> isMarked = id -> marks.computeIfAbsent(id, any -> isMarked(mesh, id));
    return ids.stream()
        .filter(id -> HandledFailures.witnessesOf(id).stream().noneMatch(isMarked))
        .toList();
  }

  private static boolean isMarked(RemoteMesh mesh, String id) {
    try {
      TaskView task = mesh.describe(id).view();
      return task.status() == TaskStatus.FAILED
          && HandledFailures.isMarked(
              task.output().steps().stream().map(TaskView.Step::name).toList());
    } catch (ClientException e) {
      if (e.reason() != ClientException.Reason.NOT_FOUND && !e.code().equals(Optional.of("gone"))) {
        throw e;
      }
      return false;
    }
  }

  /** Returns the given ids in the {@link RetryOrder}. */
  static List<String> ordered(RemoteMesh mesh, List<String> ids) {
    if (ids.size() == 1) {
      return ids;
    }
    Map<String, List<String>> tasks = new LinkedHashMap<>();
    for (String id : ids) {
      try {
        tasks.put(id, mesh.describe(id).after());
      } catch (ClientException e) {
        if (ExitCode.of(e) == ExitCode.NO_QUORUM || ExitCode.of(e) == ExitCode.TIMED_OUT) {
          throw e;
        }
        tasks.put(id, List.of()); // the retry of this task reports what is wrong with it
      }
    }
    return RetryOrder.of(tasks);
  }
}
