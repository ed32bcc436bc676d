package dev.mesh.task.schedule.rules;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The state of one schedule.
 *
 * @param pending the runs that have begun and not ended, oldest first
 * @param ended the last {@value #KEPT_RUNS} runs that have ended, newest first
 * @param lastTask the id of the last task that was submitted
 */
public record Entry(
    String name,
    Definition definition,
    Cursor cursor,
    boolean paused,
    List<Pending> pending,
    List<Run> ended,
    Optional<String> lastTask) {
  static final int KEPT_RUNS = 10;

  /** Room for the name, the cursor and the runs in the stored form. */
  static final int OVERHEAD_BYTES = 1024;

  /** A run that has begun. It keeps its definition, so that a change does not affect the run. */
  public record Pending(Run run, Definition definition) {}

  static Entry of(String name, Definition definition, Cursor cursor) {
    return new Entry(name, definition, cursor, false, List.of(), List.of(), Optional.empty());
  }

  /** Returns the pending and the ended runs, newest first. */
  public List<Run> runs() {
    return Stream.concat(
            Stream.iterate(pending.size() - 1, i -> i >= 0, i -> i - 1)
                .map(i -> pending.get(i).run()),
            ended.stream())
        .toList();
  }

  Times times() {
    return definition.timesThrough(cursor.next());
  }

  /** Returns the first scheduled time that has not come yet, or {@link Times#NEVER}. */
  public long nextAfter(long now) {
    return cursor.next() > now ? cursor.next() : times().after(now);
  }

  /** Returns about how many bytes the stored form can take. */
  public int size() {
    int size = OVERHEAD_BYTES + definition.size();
    for (Pending run : pending) {
      size += run.definition().equals(definition) ? 0 : run.definition().size();
    }
    return size;
  }

  /** Returns whether the next time may begin once it is due. */
  boolean awaitsNextTime() {
    return !paused && pending.isEmpty() && cursor.next() != Times.NEVER;
  }

  Entry with(Definition value) {
    return new Entry(name, value, cursor, paused, pending, ended, lastTask);
  }

  Entry with(Cursor value) {
    return new Entry(name, definition, value, paused, pending, ended, lastTask);
  }

  Entry withPaused(boolean value) {
    return new Entry(name, definition, cursor, value, pending, ended, lastTask);
  }

  Entry begin(Run run) {
    List<Pending> more =
        Stream.concat(pending.stream(), Stream.of(new Pending(run, definition))).toList();
    return new Entry(name, definition, cursor, paused, more, ended, lastTask);
  }

  /** Ends a run. Only the newest error is kept, so that the size of an entry has a bound. */
  Entry end(Run run) {
    Stream<Run> earlier =
        ended.stream()
            .limit(KEPT_RUNS - 1)
            .map(it -> run.error().isEmpty() ? it : it.with(it.outcome()));
    return new Entry(
        name,
        definition,
        cursor,
        paused,
        pending.stream().filter(it -> !it.run().matches(run)).toList(),
        Stream.concat(Stream.of(run), earlier).toList(),
        run.outcome() == Run.Outcome.SUBMITTED ? Optional.of(run.taskId(name)) : lastTask);
  }
}
