package dev.mesh.workflow;

import dev.mesh.task.TaskMetadata;
import dev.mesh.task.steps.Checkpoint;
import dev.mesh.task.steps.Step;
import dev.mesh.task.usercode.WorkingTry;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apiguardian.api.API;

/** The one step of a job, as its handler sees it. */
@API(status = API.Status.INTERNAL)
public record JobStep(
    Steps steps,
    WorkingTry workingTry,
    Consumer<String> emitter,
    Checkpoint checkpoint,
    String idempotencyKey,
    int tryNumber)
    implements Job {
  /** The call of a job's handler. */
  public interface Work {
    Object run(JobStep job) throws Exception;
  }

  /**
   * Runs a handler as that step, and returns the bytes of its result. The step writes these bytes,
   * so it stores no result that its task would refuse.
   */
  public static byte[] run(Steps steps, Work work, Function<Object, byte[]> writer)
      throws Exception {
    KindHandler.Run run = (KindHandler.Run) steps;
    Step<byte[]> step =
        Step.resumable(
            "job",
            byte[].class,
            saved -> writer.apply(run.valueOfJob(work.run(ofThisTry(run, saved)))));
    return steps.step(run.withRetriesOfTask(step));
  }

  private static JobStep ofThisTry(KindHandler.Run run, Checkpoint saved) {
    return new JobStep(
        run, run.workingTry(), run.emitter(), saved, run.idempotencyKey(), run.tryNumber());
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
    emitter.accept(text);
  }

  @Override
  public void progress(String note) {
    steps.progress(note);
  }

  @Override
  public boolean cancelled() {
    return workingTry.isInterrupted() || steps.cancelled();
  }
}
