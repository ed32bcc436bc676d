package dev.mesh.task.schedule;

import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.Tasks;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * The handler of the tasks that ran the schedules of 0.2. It keeps such a task open, because the
 * task names a schedule's next time. The mesh takes the schedule over, and then cancels the task.
 *
 * @deprecated {@link Schedules} need no handler
 */
@Deprecated
public final class ScheduleKind implements TaskHandler {
  public static final String NAME = "schedule";

  public ScheduleKind(Tasks tasks, Schedules schedules) {}

  @Override
  public CompletionStage<byte[]> handle(TaskContext context) throws InterruptedException {
    TimeUnit.MINUTES.sleep(10);
    throw new PermanentFailure("this task belongs to no schedule; add one with Schedules.put");
  }
}
