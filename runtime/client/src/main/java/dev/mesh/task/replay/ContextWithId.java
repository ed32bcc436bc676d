package dev.mesh.task.replay;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.task.DurableSteps.Expression;
import dev.mesh.task.Task;
import dev.mesh.task.replay.flow.CallId;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.Undo;
import dev.mesh.task.steps.Vote;
import dev.mesh.workflow.StepsWithId;
import java.time.Duration;
import java.util.concurrent.Callable;

/** Passes the calls for one item of a loop, with its id, to the parts of the run. Thread-safe. */
final class ContextWithId extends StepsWithId {

  private final HandlerContext context;
  private final CallId item;

  ContextWithId(HandlerContext context, CallId item) {
    super(context);
    this.context = context;
    this.item = item;
  }

  @Override
  public byte[] step(String name, Callable<byte[]> work) throws Exception {
    return context.parts.stepCalls.run(name, item, work);
  }

  @Override
  public void step(String name, Expression work) throws Exception {
    step(name, context.withoutResult(name, work));
  }

  @Override
  public <T> Pending<T> start(Step<T> step) {
    return context.parts.stepCalls.start(step, item);
  }

  @Override
  public Pending<byte[]> start(String name, Task child) {
    return context.parts.childCalls.start(name, item, false, child);
  }

  @Override
  public <R> Pending<R> start(String name, Task child, TypeReference<R> type, Undo<R> undo) {
    return context.parts.childCalls.start(name, item, child, type.getType(), undo);
  }

  @Override
  public Pending<byte[]> startDetached(String name, Task child) {
    return context.parts.childCalls.start(name, item, true, child);
  }

  @Override
  public String childId(String name) {
    return context.parts.childCalls.childId(name, item);
  }

  @Override
  public Pending<byte[]> winner(String name, String taskId) {
    return context.parts.childCalls.winner(name, item, taskId);
  }

  @Override
  public Pending<Vote.Result> startVote(String name, Vote vote) {
    return context.parts.childCalls.startVote(name, item, vote);
  }

  @Override
  public Pending<Void> timer(String name, Duration duration) {
    return context.parts.waitCalls.timer(name, item, duration);
  }
}
