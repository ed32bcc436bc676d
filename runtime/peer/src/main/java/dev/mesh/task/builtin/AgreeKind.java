package dev.mesh.task.builtin;

import dev.mesh.events.Offence;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.service.VerifiedTask;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Verified execution: submits a run for each of several different peers, and compares their
 * results. The handler checks the runs from time to time, and holds no slot in between. It never
 * waits for one particular run, because a faulty peer may never finish.
 */
public final class AgreeKind implements TaskHandler {
  /**
   * How many times at most the handler checks the runs. Each check and each pause is a durable
   * step, and a task may have only 1,000 steps. The checks and the pauses between them add up to
   * more than a day.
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

  enum Stage {
    RUNNING,
    AGREED,
    ENDED
  }

  private final Tasks tasks;
  private final Consumer<Offence> onDissent;

  public AgreeKind(Tasks tasks, Consumer<Offence> onDissent) {
    this.tasks = tasks;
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
    int gracePauses = 0;
    for (int look = 0; look < MAX_CHECKS && gracePauses < GRACE_PAUSES; look++) {
      Stage stage =
          context.step("look-" + look, Stage.class, () -> look(prefix, task, context.deadline()));
      if (stage == Stage.ENDED) {
        break;
      }
      gracePauses += stage == Stage.AGREED ? 1 : 0;
      long pauseMillis =
          (long) Math.min(FIRST_PAUSE_MILLIS * Math.pow(PAUSE_GROWTH, look), LONGEST_PAUSE_MILLIS);
      context.sleep(Duration.ofMillis(stage == Stage.AGREED ? GRACE_PAUSE_MILLIS : pauseMillis));
    }
    return CompletableFuture.completedStage(conclude(context.id(), read(prefix, task)).toArray());
  }

  private Stage look(String prefix, VerifiedTask task, Optional<Instant> deadline)
      throws InterruptedException {
    try {
      ComparedRuns runs = read(prefix, task);
      while (runs.needsAnother()) {
        Stages.await(tasks.enqueue(task.run(nextId(prefix, runs.runs()), runs.peers(), deadline)));
        runs = read(prefix, task);
      }
      if (runs.open().isEmpty()) {
        return Stage.ENDED;
      }
      return runs.agreed().isPresent() ? Stage.AGREED : Stage.RUNNING;
    } catch (TasksException e) {
      if (!e.code().isTemporary()) {
        throw new PermanentFailure(e.getMessage());
      }
      return Stage.RUNNING;
    }
  }

  private ComparedRuns read(String prefix, VerifiedTask task) throws InterruptedException {
    List<TaskView> runs = new ArrayList<>();
    try {
      while (runs.size() < 2 * task.agreement().of()) {
        runs.add(Stages.await(tasks.get(nextId(prefix, runs))));
      }
    } catch (TasksException e) {
      if (e.code() != Code.NOT_FOUND) {
        throw e;
      }
    }
    return new ComparedRuns(task.agreement(), runs);
  }

  private static String nextId(String prefix, List<TaskView> runs) {
    return prefix + (runs.size() + 1);
  }

  private Bytes conclude(String id, ComparedRuns runs) {
    runs.open().forEach(run -> tasks.cancel(run.id()));
    if (runs.agreed().isEmpty()) {
      throw new PermanentFailure(
          "no %d peers have returned the same result (%s); compare these runs, then submit the task under a new id"
              .formatted(runs.rule().matching(), runs.describe()));
    }
    Bytes agreed = runs.agreed().orElseThrow();
    Map<PeerId, Bytes> dissent = runs.resultsByPeer();
    dissent.values().removeIf(agreed::equals);
    String detail = "its result of task '%s' differs from the agreed one".formatted(id);
    dissent.forEach(
        (peer, result) ->
            onDissent.accept(new Offence(Offence.Kind.DISSENT, peer, detail, result)));
    return agreed;
  }
}
