package dev.mesh.task.replay;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.usercode.Interceptors;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;

/**
 * Hosts the run of a task in a {@link KeyBatch}. No worker holds that task, so the run stops before
 * it needs the mesh or does the work of a step.
 */
final class BatchHost implements RunHost {
  private final RunHost ofHead;
  private final String id;
  private final HandlerRun run;

  BatchHost(RunHost ofHead, RunInput task) {
    this.ofHead = ofHead;
    this.id = task.id();
    this.run = new HandlerRun(task, this);
  }

  HandlerRun run() {
    return run;
  }

  private CancellationException stop() {
    run.stop();
    return new CancellationException("the task leaves its batch, and runs again by itself");
  }

  @Override
  public void store(List<StepRequest> requests) {
    throw stop();
  }

  @Override
  public HistoryPage read(int from) {
    throw stop();
  }

  @Override
  public LargeValue putValue(Bytes content) {
    throw stop();
  }

  @Override
  public Bytes getValue(LargeValue value) {
    throw stop();
  }

  @Override
  public byte[] inStep(String name, Callable<byte[]> work) {
    throw stop();
  }

  @Override
  public void execute(Runnable work) {
    ofHead.execute(work);
  }

  /** Lets no request leave by itself. */
  @Override
  public void later(long millis, Runnable action) {}

  @Override
  public Instant now() {
    return ofHead.now();
  }

  @Override
  public Interceptors interceptors() {
    return ofHead.interceptors();
  }

  /** Keeps a failure out of the log, because the task's own run will tell of it. */
  @Override
  public boolean isForApplication() {
    return false;
  }

  @Override
  public String describe(Throwable failure) {
    return failure.toString();
  }

  @Override
  public void warn(String message) {
    ofHead.warn("task '%s' of its batch: %s".formatted(id, message));
  }

  @Override
  public int level() {
    return ofHead.level();
  }

  @Override
  public void progress(String note) {}

  @Override
  public void print(String text) {
    ofHead.print(text);
  }

  @Override
  public Compat compat() {
    return ofHead.compat();
  }
}
