package dev.mesh.task.checks;

import dev.mesh.causes.Causes;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.usercode.Interceptors;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.function.Function;

/** Hosts a run that stores nothing, and halts before the work of any step. */
public class DryHost implements RunHost {
  private final int level;
  private final Compat compat;
  private final Interceptors interceptors;
  private final Function<LargeValue, Optional<Bytes>> values;
  private final List<Trace.Call> calls = Collections.synchronizedList(new ArrayList<>());
  private volatile Optional<HandlerRun> run = Optional.empty();

  protected DryHost(
      int level,
      Compat compat,
      Interceptors interceptors,
      Function<LargeValue, Optional<Bytes>> values) {
    this.level = level;
    this.compat = compat;
    this.interceptors = interceptors;
    this.values = values;
  }

  /** Returns the one run of this host. */
  protected final HandlerRun begin(RunInput task) {
    run = Optional.of(new HandlerRun(task, this));
    return run.get();
  }

  protected static RunInput inputOf(TaskClaims.Claimed task, List<Claiming.Entry> history) {
    return RunInput.of(
        task,
        new Claiming.History(history, false).toPage(),
        LargeValue.MAX_BYTES,
        List.of(),
        Attempt.UNKNOWN);
  }

  final Trace trace(RunInput task, TaskHandler handler) {
    HandlerRun replay = begin(task);
    RunOutput end = replay.run(handler);
    return Trace.of(
        calls,
        replay.isStopped() ? new RunOutput(Outcome.STEP, Bytes.EMPTY, List.of()) : end,
        task.history().entries());
  }

  protected final CancellationException halt() {
    run.ifPresent(HandlerRun::stop);
    return new CancellationException("the replay has come to the end of the history");
  }

  @Override
  public void noteCall(String entry, Object given) {
    calls.add(new Trace.Call(entry, Inputs.of(given)));
  }

  @Override
  public final byte[] inStep(String name, Callable<byte[]> work) {
    throw halt();
  }

  @Override
  public HistoryPage read(int from) {
    throw halt(); // the run asks for the answer to a request that no mesh has got
  }

  @Override
  public void store(List<StepRequest> requests) {}

  @Override
  public LargeValue putValue(Bytes content) {
    return LargeValue.of(content);
  }

  @Override
  public Bytes getValue(LargeValue value) {
    return values.apply(value).orElseThrow(this::halt);
  }

  @Override
  public Interceptors interceptors() {
    return interceptors;
  }

  @Override
  public void execute(Runnable work) {
    work.run();
  }

  @Override
  public void later(long millis, Runnable action) {}

  @Override
  public Compat compat() {
    return compat;
  }

  @Override
  public boolean isDry() {
    return true;
  }

  @Override
  public int level() {
    return level;
  }

  @Override
  public String describe(Throwable thrown) {
    return Causes.describeAsPeer(thrown);
  }

  @Override
  public void warn(String message) {}

  @Override
  public void progress(String note) {}

  @Override
  public void print(String text) {}
}
