package dev.mesh.testkit.workflow;

import dev.mesh.persistence.Failures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.WaitNote;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.replay.HistoryPage;
import dev.mesh.task.replay.RunHost;
import dev.mesh.task.replay.RunInput;
import dev.mesh.task.replay.RunOutput;
import dev.mesh.task.replay.StepRequest;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Hosts one run of an exported task. It stores nothing, and ends before the work of any step. */
final class DryRun implements RunHost {
  private static final Logger LOG = LoggerFactory.getLogger(WorkflowKit.class);

  private final Claiming.Run claim;
  private final Map<String, Bytes> values;
  private final Interceptors interceptors;
  private final HandlerRun run;

  /** The entries of the handler's latest wait. */
  private volatile List<String> awaited = List.of();

  DryRun(Claiming.Run claim, Map<String, Bytes> values, Interceptors interceptors) {
    this.interceptors = interceptors;
    this.claim = claim;
    this.values = values;
    TaskClaims.Claimed task = claim.task();
    RunInput input =
        new RunInput(
            task.id(),
            task.kind(),
            task.payload(),
            task.attempt(),
            task.token(),
            task.deadline(),
            task.metadata(),
            new Claiming.History(claim.steps(), false).toPage(),
            KitWorker.MAX_PAYLOAD);
    this.run = new HandlerRun(input, this);
  }

  /**
   * Returns why the task would not go on with this handler.
   *
   * @param hasBegun if false, the handler is not called, because it may work without steps
   * @param signals the names of the signals that the task waits for
   */
  Optional<String> whyStops(TaskHandler handler, boolean hasBegun, List<String> signals) {
    Optional<TaskHandler> called = hasBegun ? Optional.of(handler) : payloadReaderOf(handler);
    if (called.isEmpty()) {
      return Optional.empty();
    }
    RunOutput end = run.run(called.get());
    if (!run.isStopped()) {
      if (end.outcome().isFailure() || end.outcome() == Outcome.WRONG_VERSION) {
        return Optional.of(end.output().asUtf8());
      }
      awaited =
          end.outcome() == Outcome.SUSPENDED
              ? History.Wait.fromBytes(end.output()).entries()
              : List.of();
    }
    return signals.stream()
        .filter(
            it ->
                awaited.stream()
                    .filter(EntryKind.SIGNAL::matches)
                    .map(EntryNames::signalOf)
                    .noneMatch(it::equals))
        .findFirst()
        .map(
            it ->
                "it waits for the signal '%s', which the handler no longer awaits at that point; keep that wait for older tasks (steps.version tells them apart)"
                    .formatted(it));
  }

  private Optional<TaskHandler> payloadReaderOf(TaskHandler handler) {
    return handler instanceof KindHandler<?, ?> typed
        ? Optional.of(payloadReaderOf(typed.kind()))
        : Optional.empty();
  }

  private <P, R> TaskHandler payloadReaderOf(Kind<P, R> kind) {
    return new KindHandler<>(
        kind,
        (payload, steps) -> {
          throw halt();
        });
  }

  private CancellationException halt() {
    run.stop();
    return new CancellationException("the replay has come to the end of the history");
  }

  @Override
  public byte[] inStep(String name, Callable<byte[]> work) {
    throw halt();
  }

  @Override
  public HistoryPage read(int from) {
    throw halt(); // the run asks for the answer to a request that no mesh has got
  }

  @Override
  public void store(List<StepRequest> requests) {
    for (StepRequest request : requests) {
      if (request instanceof StepRequest.Plain plain
          && plain.command() instanceof StepCommand.Store it
          && EntryKind.NOTE.matches(it.name())) {
        awaited = WaitNote.fromBytes(it.value()).awaited();
      }
    }
  }

  @Override
  public LargeValue putValue(Bytes content) {
    return LargeValue.of(content);
  }

  @Override
  public Bytes getValue(LargeValue value) {
    return Objects.requireNonNull(values.get(value.name()), "the export lacks this value");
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
  public int level() {
    return claim.featureLevel();
  }

  @Override
  public String describe(Throwable thrown) {
    return Failures.describe(thrown);
  }

  @Override
  public void warn(String message) {
    LOG.warn("Task '{}': {}", claim.task().id(), message);
  }

  @Override
  public void progress(String note) {}

  @Override
  public void print(String text) {}
}
