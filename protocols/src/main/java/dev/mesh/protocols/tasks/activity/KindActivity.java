package dev.mesh.protocols.tasks.activity;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The last hour of a kind of task, and its workers, in one ledger or in several. Times are wall
 * clock milliseconds.
 *
 * @param open the tasks that wait or run now
 * @param since the time of the first event that was recorded
 * @param minutes the minutes in which something has happened
 */
public record KindActivity(
    String kind, long open, long since, long now, List<Minute> minutes, List<KindWorker> workers) {
  /** The most kinds in one answer. */
  public static final int MAX_KINDS = 30;

  /** Adds the activity of the same kind in another ledger. */
  public KindActivity plus(KindActivity other) {
    return new KindActivity(
        kind,
        open + other.open,
        Math.min(since, other.since),
        Math.max(now, other.now),
        Stream.concat(minutes.stream(), other.minutes.stream()).toList(),
        KindWorker.merge(Stream.concat(workers.stream(), other.workers.stream())));
  }

  /** Returns every minute of the last hour, oldest first. The last one is not over yet. */
  public List<Minute> hour() {
    long current = now / Minute.MILLIS;
    Map<Long, Minute> all = new TreeMap<>();
    LongStream.rangeClosed(current - LastHour.MINUTES + 1, current)
        .forEach(number -> all.put(number, Minute.quiet(number)));
    // After a jump of the clock, a minute may seem to be in the future.
    minutes.forEach(
        it -> all.computeIfPresent(Math.min(it.number(), current), (any, sum) -> sum.plus(it)));
    return List.copyOf(all.values());
  }

  /** Returns the number of open tasks at the end of each minute of the {@link #hour}. */
  public List<Long> openByMinute() {
    List<Minute> hour = hour();
    long tasks = open - hour.stream().mapToLong(Minute::growth).sum();
    List<Long> ends = new ArrayList<>();
    for (Minute minute : hour) {
      tasks += minute.growth();
      ends.add(tasks);
    }
    return ends;
  }

  /**
   * Returns the completed tasks per minute, over the current minute and the one before it. In the
   * first 60 seconds of a kind, this is the number of its completed tasks.
   */
  public double completedPerMinute() {
    long previous = now / Minute.MILLIS - 1;
    long completed =
        minutes.stream().filter(it -> it.number() >= previous).mapToLong(Minute::completed).sum();
    long millis = now - Math.max(since, previous * Minute.MILLIS);
    return (double) completed * Minute.MILLIS / Math.max(millis, Minute.MILLIS);
  }

  /** Returns the approximate size of the binary form. */
  public int bytes() {
    return 150 + 56 * minutes.size() + 110 * workers.size();
  }

  public void writeTo(BinaryWriter out) {
    out.text(kind).i64(open).i64(since).i64(now);
    out.list(minutes, Minute::writeTo).list(workers, KindWorker::writeTo);
  }

  public static KindActivity readFrom(BinaryReader in) {
    return new KindActivity(
        in.text(),
        in.i64(),
        in.i64(),
        in.i64(),
        in.list(Minute::readFrom),
        in.list(KindWorker::readFrom));
  }
}
