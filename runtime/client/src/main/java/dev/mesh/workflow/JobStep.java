package dev.mesh.workflow;

import dev.mesh.task.TaskMetadata;
import dev.mesh.task.steps.Checkpoint;
import dev.mesh.task.steps.Step;
import java.lang.reflect.Type;
import java.util.Map;
import org.apiguardian.api.API;

/** The one step of a job, as its handler sees it. */
@API(status = API.Status.INTERNAL)
public record JobStep(Steps steps, Checkpoint checkpoint, String idempotencyKey, int tryNumber)
    implements Job {
  /** Runs a handler as that step. */
  public static <P, R> R run(Steps steps, P payload, Type result, Job.Handler<P, R> handler)
      throws Exception {
    Step<R> step =
        Step.resumableAs(
            "job",
            result,
            saved ->
                handler.run(
                    payload, new JobStep(steps, saved, steps.idempotencyKey(), steps.tryNumber())));
    return steps.step(((KindHandler.Run) steps).withRetriesOfTask(step));
  }

  @Override
  public String id() {
    return steps.id();
  }

  @Override
  public TaskMetadata metadata() {
    return steps.metadata();
  }

  @Override
  public Map<String, String> headers() {
    return steps.headers();
  }

  @Override
  public void emit(String text) {
    steps.emit(text);
  }

  @Override
  public void progress(String note) {
    steps.progress(note);
  }

  @Override
  public boolean cancelled() {
    return steps.cancelled();
  }
}
