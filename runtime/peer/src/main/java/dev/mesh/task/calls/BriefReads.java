package dev.mesh.task.calls;

import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.util.concurrent.CompletionStage;

/** Reads a task at a cost that does not grow with its history. Thread-safe. */
public interface BriefReads {
  /** Works like {@link Tasks#get}, and may leave out the steps of an open task. */
  CompletionStage<TaskView> glance(String id);

  static CompletionStage<TaskView> glance(Tasks tasks, String id) {
    return tasks instanceof BriefReads it ? it.glance(id) : tasks.get(id);
  }
}
