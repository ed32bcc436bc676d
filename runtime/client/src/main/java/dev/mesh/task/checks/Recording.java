package dev.mesh.task.checks;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.usercode.Interceptors;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A run that has passed its check, for a replay in another process. It lacks the captures of steps,
 * because those may rightly come from the set-up of a process.
 *
 * @param values the large ones
 */
public record Recording(
    TaskClaims.Claimed task,
    List<Claiming.Entry> history,
    List<Claiming.Entry> values,
    List<Call> calls,
    boolean waits,
    String end) {
  /** A step, or a child with its payload. */
  public record Call(String entry, Optional<String> payload) {}

  static Recording of(RunInput task, Map<String, Bytes> values, Trace trace) {
    TaskMetadata metadata = task.metadata();
    return new Recording(
        new TaskClaims.Claimed(
            task.id(),
            task.kind(),
            task.payload(),
            task.attempt(),
            task.token(),
            task.deadline(),
            metadata.traceparent(),
            metadata.tracestate(),
            metadata),
        Claiming.History.of(task.history()).steps(),
        values.entrySet().stream()
            .map(it -> new Claiming.Entry(it.getKey(), it.getValue()))
            .toList(),
        trace.calls().stream()
            .map(it ->
                new Call(
                    it.entry(),
                    Optional.ofNullable(it.inputs().get(Inputs.PAYLOAD)).map(Inputs.Input::text)))
            .toList(),
        trace.outcome() == Outcome.SUSPENDED,
        trace.end());
  }

  /** Replays the run dryly, and returns a finding. */
  public Optional<String> check(
      TaskHandler handler, int level, Compat compat, Interceptors interceptors) {
    Trace replay =
        new DryHost(level, compat, interceptors, this::find)
            .trace(DryHost.inputOf(task, history), handler);
    return new Trace(
            calls.stream().map(Recording::traced).toList(),
            waits ? Outcome.SUSPENDED : Outcome.SUCCESS,
            end)
        .finding(task.id(), replay, () -> replay);
  }

  private Optional<Bytes> find(LargeValue value) {
    return values.stream()
        .filter(it -> it.name().equals(value.name()))
        .findFirst()
        .map(Claiming.Entry::value);
  }

  private static Trace.Call traced(Call call) {
    return new Trace.Call(
        call.entry(),
        call.payload()
            .map(it -> Map.of(Inputs.PAYLOAD, new Inputs.Input(it, List.of())))
            .orElse(Map.of()));
  }
}
