package dev.mesh.task.cache;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.transfer.RunRoom;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.Door;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Passes the calls of a run on to the host of its latest turn. */
abstract class ForwardingHost implements RunHost {
  abstract RunHost host();

  /** Works like {@link #host} for a call to the ledger, and throws between the turns. */
  abstract RunHost hostInTurn();

  @Override
  public void store(List<StepRequest> requests) throws InterruptedException {
    hostInTurn().store(requests);
  }

  @Override
  public LargeValue putValue(Bytes content) throws InterruptedException {
    return hostInTurn().putValue(content);
  }

  @Override
  public Bytes getValue(LargeValue value) throws InterruptedException {
    return hostInTurn().getValue(value);
  }

  @Override
  public Compat compat() {
    return host().compat();
  }

  @Override
  public void declareCompat(Compat ofKind) throws InterruptedException {
    host().declareCompat(ofKind);
  }

  @Override
  public void declareExact() throws InterruptedException {
    host().declareExact();
  }

  @Override
  public void declareRetention(Optional<Duration> retention) throws InterruptedException {
    host().declareRetention(retention);
  }

  @Override
  public Optional<RunRoom> room() {
    return host().room();
  }

  @Override
  public void execute(Runnable work) {
    host().execute(work);
  }

  @Override
  public void executeKept(Runnable run) {
    host().executeKept(run);
  }

  @Override
  public Runnable enterThread() {
    return host().enterThread();
  }

  @Override
  public void later(long millis, Runnable action) {
    host().later(millis, action);
  }

  @Override
  public void after(Duration time, Runnable action) {
    host().after(time, action);
  }

  @Override
  public Instant now() {
    return host().now();
  }

  @Override
  public Duration graceOfTry() {
    return host().graceOfTry();
  }

  @Override
  public boolean isDry() {
    return host().isDry();
  }

  @Override
  public Door door() {
    return host().door();
  }

  @Override
  public Interceptors interceptors() {
    return host().interceptors();
  }

  @Override
  public byte[] inStep(String name, Callable<byte[]> work) throws Exception {
    return host().inStep(name, work);
  }

  @Override
  public RunOutput inBatch(RunInput task, Supplier<RunOutput> run) {
    return host().inBatch(task, run);
  }

  @Override
  public void noteType(String entry, BiConsumer<String, Bytes> check) {
    host().noteType(entry, check);
  }

  @Override
  public void noteRead(String entry) {
    host().noteRead(entry);
  }

  @Override
  public Optional<String> obstacleToWait() {
    return host().obstacleToWait();
  }

  @Override
  public String describe(Throwable failure) {
    return host().describe(failure);
  }

  @Override
  public void warn(String message) {
    host().warn(message);
  }

  @Override
  public void warn(String message, Throwable failure) {
    host().warn(message, failure);
  }

  @Override
  public boolean isForApplication() {
    return host().isForApplication();
  }

  @Override
  public int level() {
    return host().level();
  }

  @Override
  public boolean storesEachStep() {
    return host().storesEachStep();
  }

  @Override
  public boolean takesNotes() {
    return host().takesNotes();
  }

  @Override
  public void progress(String note) {
    host().progress(note);
  }

  @Override
  public void print(String text) {
    host().print(text);
  }
}
