package dev.mesh.task.builtin;

import dev.mesh.events.Offence;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.builtin.Verification.Look;
import dev.mesh.task.builtin.Verification.Stage;
import dev.mesh.task.ledger.VerifiedTask;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.values.StoredValues;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Verified execution: submits a run for each of several different peers, and compares their
 * results. The handler checks the runs from time to time, and holds no slot in between. It never
 * waits for one particular run, because a faulty peer may never finish. {@link Verification} keeps
 * the copies of the runs, and {@link ComparedRuns} has the rules.
 */
public final class AgreeKind implements TaskHandler {
  /**
   * How many times at most the handler checks the runs. Each check and each pause is a durable
   * step. The checks and the pauses between them add up to more than a day.
   */
  private static final int MAX_CHECKS = 480;

  private static final double FIRST_PAUSE_MILLIS = 50;
  private static final double LONGEST_PAUSE_MILLIS = 300_000;
  private static final double PAUSE_GROWTH = 1.25;

  /**
   * Once enough runs agree, the handler keeps checking the remaining runs in order to detect
   * differing results. It pauses at most this many more times.
   */
  private static final int GRACE_PAUSES = 8;

  private static final long GRACE_PAUSE_MILLIS = 250;

  private final StoredValues values;
  private final Consumer<Offence> onDissent;

  public AgreeKind(StoredValues values, Consumer<Offence> onDissent) {
    this.values = values;
    this.onDissent = onDissent;
  }

  @Override
  public CompletionStage<byte[]> handle(TaskContext context) throws Exception {
    VerifiedTask task = VerifiedTask.of(context);
    // The random part keeps other tasks from being mistaken for runs of this task.
    String prefix =
        context.step(
            "name",
            String.class,
            () -> "%s:%08x-".formatted(context.id(), new SecureRandom().nextInt()));
    Verification runs = new Verification(values.withReferences(), task, prefix);
    try {
      follow(context, runs);
    } catch (Cancelled e) {
      runs.read();
      runs.cancelOpenRuns();
      throw e;
    }
    runs.read();
    // The runs share the ledger of this task, and equal large results have equal references.
    return values
        .resolve(context.id(), conclude(context.id(), prefix, runs))
        .thenApply(Bytes::toArray);
  }

  /** Looks at the runs until they have ended, or have agreed for a while. */
  private static void follow(TaskContext context, Verification runs) throws Exception {
    int gracePauses = 0;
    int latestLoss = 0;
    for (int look = 0; look < MAX_CHECKS && gracePauses < GRACE_PAUSES; look++) {
      byte[] step =
          context.step(
              "look-" + look, () -> JsonValues.write(runs.look(context.deadline())).toArray());
      Look found = Look.read(Bytes.wrap(step));
      runs.remember(found);
      if (found.stage() == Stage.ENDED) {
        return;
      } else if (runs.hasLargeResult()) {
        // The result is only in this heap, so the handler must not sleep.
        runs.awaitOpenRuns(Duration.ofMillis(GRACE_PAUSES * GRACE_PAUSE_MILLIS));
        return;
      }
      gracePauses += found.stage() == Stage.AGREED ? 1 : 0;
      // A lost run shows that the pauses were longer than the retention, so they begin again.
      latestLoss = found.changed().stream().anyMatch(RunCopy::wasLost) ? look : latestLoss;
      double pauseMillis = FIRST_PAUSE_MILLIS * Math.pow(PAUSE_GROWTH, look - latestLoss);
      context.sleep(
          Duration.ofMillis(
              found.stage() == Stage.AGREED
                  ? GRACE_PAUSE_MILLIS
                  : (long) Math.min(pauseMillis, LONGEST_PAUSE_MILLIS)));
    }
  }

  private Bytes conclude(String id, String prefix, Verification runs) {
    runs.cancelOpenRuns();
    ComparedRuns compared = runs.compared();
    if (runs.agreed().isEmpty()) {
      throw new PermanentFailure(
          "no %d peers have returned the same result (%s); compare these runs, then submit the task under a new id"
              .formatted(compared.rule().matching(), compared.describe(prefix)));
    }
    String detail = "its result of task '%s' differs from the agreed one".formatted(id);
    compared
        .dissent()
        .forEach((peer, run) ->
            onDissent.accept(new Offence(Offence.Kind.DISSENT, peer, detail, run.proof())));
    return runs.agreed().orElseThrow();
  }
}
