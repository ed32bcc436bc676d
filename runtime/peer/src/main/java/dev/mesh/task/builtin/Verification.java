package dev.mesh.task.builtin;

import dev.mesh.json.JsonValues;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.ledger.VerifiedTask;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Submits and reads the runs of one verified task. Each {@link Look} copies the ended runs into the
 * task's steps, so the ledger may drop them. A run that is dropped before a look has seen its end
 * is replaced by another run. Not thread-safe.
 */
final class Verification {
  /** The largest agreed result that is stored. A step has it in base64. */
  private static final int MAX_STORED_RESULT = 128 * 1024;

  enum Stage {
    RUNNING,
    AGREED,
    ENDED
  }

  /**
   * The stored outcome of one look at the runs.
   *
   * @param changed the runs that are new, or have ended, since the look before
   * @param result the agreed result in base64, in the first look that finds it
   */
  record Look(Stage stage, List<RunCopy> changed, Optional<String> result) {
    static Look of(Stage stage) {
      return new Look(stage, List.of(), Optional.empty());
    }

    /** Reads a step. Data format 4 has stored only the stage, as a JSON string. */
    static Look read(Bytes step) {
      return step.at(0) == '"'
          ? of(JsonValues.read(step, Stage.class))
          : JsonValues.read(step, Look.class);
    }
  }

  private final Tasks tasks;
  private final VerifiedTask task;
  private final String prefix;
  private final SortedMap<Integer, RunCopy> runs = new TreeMap<>();
  private final Map<Integer, RunCopy> stored = new HashMap<>();
  private Optional<Bytes> agreed = Optional.empty();
  private boolean isResultStored;

  /**
   * @param prefix the id of each run, without its number
   */
  Verification(Tasks tasks, VerifiedTask task, String prefix) {
    this.tasks = tasks;
    this.task = task;
    this.prefix = prefix;
  }

  /** Reads the runs, and submits those that are missing. Returns the step to store. */
  Look look(Optional<Instant> deadline) throws InterruptedException {
    try {
      read();
      while (compared().needsAnother()) {
        int number = runs.size() + 1;
        note(
            number,
            Stages.await(tasks.enqueue(task.run(prefix + number, compared().peers(), deadline)))
                .view());
        read();
      }
    } catch (TasksException e) {
      if (!e.code().isTemporary()) {
        throw new PermanentFailure(e.getMessage());
      }
      return toStore(Stage.RUNNING);
    }
    if (compared().open().isEmpty()) {
      return toStore(Stage.ENDED);
    }
    return toStore(agreed.isPresent() ? Stage.AGREED : Stage.RUNNING);
  }

  /** Never stores an agreement without its result: a handler that runs again must find both. */
  private Look toStore(Stage stage) {
    if (hasLargeResult()) {
      return Look.of(Stage.RUNNING);
    }
    List<RunCopy> changed =
        runs.values().stream()
            .filter(it ->
                !stored.containsKey(it.number())
                    || (it.hasEnded() && !it.equals(stored.get(it.number()))))
            .toList();
    return new Look(
        stage,
        changed,
        agreed
            .filter(any -> !isResultStored)
            .map(it -> Base64.getEncoder().encodeToString(it.toArray())));
  }

  /** Takes in a stored look, of this run of the handler or of an earlier one. */
  void remember(Look look) {
    look.changed().forEach(run -> stored.put(run.number(), run));
    look.changed().forEach(run -> runs.put(run.number(), run));
    if (look.result().isPresent()) {
      agreed = look.result().map(it -> Bytes.wrap(Base64.getDecoder().decode(it)));
      isResultStored = true;
    }
  }

  /** Returns whether the runs agree on a result that is too large for a step. */
  boolean hasLargeResult() {
    return agreed
        .filter(it -> it.length() > MAX_STORED_RESULT || LargeValue.isNeededFor(it))
        .isPresent();
  }

  /** Reads the runs again, except those that can no longer change. */
  void read() throws InterruptedException {
    for (int number = 1; number <= 2 * task.agreement().of(); number++) {
      RunCopy known = runs.get(number);
      if (known == null || (known.digest().isEmpty() && !known.wasLost())) {
        read(number);
      }
      if (!runs.containsKey(number)) {
        return;
      }
    }
  }

  private void read(int number) throws InterruptedException {
    try {
      note(number, Stages.await(tasks.get(prefix + number)));
    } catch (TasksException e) {
      RunCopy known = runs.get(number);
      if (e.code() != Code.NOT_FOUND && e.code() != Code.GONE) {
        throw e;
      } else if (known == null ? e.code() == Code.GONE : !known.hasEnded()) {
        runs.put(number, RunCopy.lost(number));
      }
    }
  }

  /** Notes the state of a run. The run that completes an agreement has the agreed result. */
  private void note(int number, TaskView run) {
    runs.put(number, RunCopy.of(number, run));
    if (agreed.isEmpty() && compared().agreed().isPresent()) {
      agreed = run.result();
    }
  }

  /** Waits on this thread until the open runs have ended, for at most {@code wait}. */
  void awaitOpenRuns(Duration wait) throws InterruptedException {
    Stages.await(
        Stages.each(
            compared().open(),
            run -> tasks.await(prefix + run.number(), wait).handle((view, failure) -> run)));
  }

  void cancelOpenRuns() {
    compared().open().forEach(run -> tasks.cancel(prefix + run.number()));
  }

  ComparedRuns compared() {
    return new ComparedRuns(task.agreement(), List.copyOf(runs.values()));
  }

  /** Returns the result on which enough different peers agree. */
  Optional<Bytes> agreed() {
    return agreed;
  }
}
