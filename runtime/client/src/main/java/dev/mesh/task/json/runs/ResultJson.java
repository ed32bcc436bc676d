package dev.mesh.task.json.runs;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The end of a run, with its last steps. It has a result, an error, a wait or a fresh start.
 *
 * @param steps see {@link NewSteps}
 */
@Wire.Sparse
public record ResultJson(
    @Wire.Required(TOKEN) long token,
    List<ObjectNode> steps,
    @Wire.Base64 Optional<Bytes> result,
    @Wire.Note Optional<String> error,
    boolean permanent,
    boolean wrongVersion,
    Optional<List<String>> waitFor,
    Optional<Next> continueAsNew) {

  static final String TOKEN = "17, from the claimed task";

  /** A {@link Continuation}. */
  @Wire.Described(as = "'continueAsNew'", like = "{\"payload\":\"next\"}")
  public record Next(@Wire.Base64 Bytes payload, List<String> taken) {}

  public static ResultJson of(long token, RunOutput end) {
    Outcome how = end.outcome();
    if (how == Outcome.STEP) {
      throw new IllegalArgumentException("a stopped run has no result");
    }
    Optional<Bytes> output = Optional.of(end.output());
    return new ResultJson(
        token,
        NewSteps.of(token, end.requests()).steps(),
        output.filter(any -> how == Outcome.SUCCESS),
        output.filter(any -> how.isFailure() || how == Outcome.WRONG_VERSION).map(Bytes::asUtf8),
        how == Outcome.PERMANENT_FAILURE,
        how == Outcome.WRONG_VERSION,
        output.filter(any -> how == Outcome.SUSPENDED).map(it -> Wait.fromBytes(it).entries()),
        output
            .filter(any -> how == Outcome.CONTINUED)
            .map(Continuation::fromBytes)
            .map(it -> new Next(it.payload(), it.lastTaken())));
  }

  /** Reads the end. The durations of children count from {@code now}. */
  public RunOutput toOutput(Instant now) {
    if (Stream.of(result, error, waitFor, continueAsNew).filter(Optional::isPresent).count() != 1) {
      throw new WireException(
          "a result has either the field 'result' or 'error', or in a workflow 'waitFor' or"
              + " 'continueAsNew'; send one of them");
    }
    Outcome failure = kindOfFailure();
    List<StepRequest> requests = new NewSteps(token, steps).requests(now);
    if (result.isPresent()) {
      return new RunOutput(Outcome.SUCCESS, result.get(), requests);
    } else if (error.isPresent()) {
      return new RunOutput(failure, Bytes.utf8(error.get()), requests);
    } else if (waitFor.isPresent()) {
      return new RunOutput(Outcome.SUSPENDED, waitOf(waitFor.get()).toBytes(), requests);
    }
    Next next = continueAsNew.orElseThrow();
    return new RunOutput(
        Outcome.CONTINUED, new Continuation(next.payload(), next.taken()).toBytes(), requests);
  }

  private Outcome kindOfFailure() {
    if (permanent && wrongVersion) {
      throw new WireException("'permanent' and 'wrongVersion' exclude each other; send only one");
    } else if (!permanent && !wrongVersion) {
      return Outcome.FAILURE;
    } else if (error.isEmpty()) {
      throw new WireException(
          "'%s' describes a failure; send it with 'error', or leave it out"
              .formatted(permanent ? "permanent" : "wrongVersion"));
    }
    return permanent ? Outcome.PERMANENT_FAILURE : Outcome.WRONG_VERSION;
  }

  private Wait waitOf(List<String> entries) {
    if (entries.isEmpty() || entries.stream().anyMatch(it -> it.isEmpty() || it.contains(" "))) {
      throw new WireException(
          "'waitFor' must name entries, like [\"signal:approved\",\"timer:late\"], not "
              + JsonFields.brief(Wire.write(this).get("waitFor")));
    }
    return Wait.forAny(entries);
  }
}
