package dev.mesh.task.schedule.rules;

import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.tasks.spec.Serial;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides when the tasks of pending runs are submitted. A schedule has one attempt at a time, and
 * its outcome is stored before the next attempt: so each run knows the task before it, and runs
 * cannot overtake each other. A failed attempt is repeated after a back-off. Not thread-safe.
 */
public final class Submissions {
  private static final int MAX_ATTEMPTS = 200;
  private static final int MAX_ATTEMPT_BYTES = 1 << 20;
  private static final Backoff BACKOFF =
      new Backoff(Duration.ofMillis(500), Duration.ofSeconds(10));

  /**
   * An attempt to submit the task of a run.
   *
   * @param unlessOpen the id of a task; the run is skipped if that task is open
   */
  public record Attempt(String name, Run run, Definition definition, Optional<String> unlessOpen) {}

  /** The outcome of an attempt; {@code run} is still pending if the attempt must be repeated. */
  public record Result(String name, Run run) {}

  private record Failures(int count, long retryAtMillis) {}

  private final Map<String, Attempt> underWay = new HashMap<>();
  private final Map<String, Failures> failures = new HashMap<>();
  private long bytesUnderWay;

  /** Returns the attempts to make now. Call this only when all events are stored and applied. */
  public List<Attempt> start(ScheduleTable table, long monotonicMillis) {
    failures.keySet().removeIf(name -> table.find(name).isEmpty());
    List<Attempt> started = new ArrayList<>();
    for (String name : table.running()) {
      if (underWay.size() >= MAX_ATTEMPTS || bytesUnderWay >= MAX_ATTEMPT_BYTES) {
        break;
      }
      Failures failed = failures.get(name);
      if (!underWay.containsKey(name)
          && (failed == null || failed.retryAtMillis() <= monotonicMillis)) {
        started.add(start(table.find(name).orElseThrow()));
      }
    }
    return started;
  }

  private Attempt start(Entry entry) {
    Entry.Pending oldest = entry.pending().get(0);
    String own = oldest.run().taskId(entry.name());
    Optional<String> unlessOpen =
        entry
            .lastTask()
            .filter(last ->
                oldest.definition().skipsOverlap()
                    && !(Serial.MARK + last).endsWith(Serial.MARK + own));
    Attempt attempt = new Attempt(entry.name(), oldest.run(), oldest.definition(), unlessOpen);
    underWay.put(entry.name(), attempt);
    bytesUnderWay += attempt.definition().size();
    return attempt;
  }

  /** Ends an attempt, and returns the event to store, if the run has ended with it. */
  public Optional<Event> end(ScheduleTable table, Result result, long monotonicMillis) {
    String name = result.name();
    bytesUnderWay -= underWay.remove(name).definition().size();
    Failures before = failures.remove(name);
    boolean isStillPending =
        table.find(name).stream()
            .flatMap(entry -> entry.pending().stream())
            .anyMatch(pending -> pending.run().matches(result.run()));
    if (!isStillPending) {
      return Optional.empty(); // the schedule was removed meanwhile
    } else if (result.run().outcome() != Run.Outcome.PENDING) {
      return Optional.of(new Event.Ended(name, result.run()));
    }
    int count = before == null ? 1 : before.count() + 1;
    failures.put(name, new Failures(count, monotonicMillis + BACKOFF.after(count).toMillis()));
    return Optional.empty();
  }

  /** Returns whether an attempt waits for its repetition. */
  public boolean hasFailures() {
    return !failures.isEmpty();
  }
}
