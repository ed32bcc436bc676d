package dev.mesh.protocols.tasks.activity;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * What has happened to the tasks of one kind within a minute.
 *
 * @param number the minutes since 1970
 * @param growth by how much the number of open tasks has changed
 * @param failed the tasks that have failed for good
 * @param runs the ended tasks whose run time is known
 * @param runMillis the sum of these run times
 */
public record Minute(
    long number,
    long growth,
    long completed,
    long failed,
    long runs,
    long runMillis,
    long longestRunMillis) {
  public static final long MILLIS = 60_000;

  /** Returns a minute in which nothing has happened. */
  public static Minute quiet(long number) {
    return new Minute(number, 0, 0, 0, 0, 0, 0);
  }

  /** Returns the sum of both minutes, with the number of this one. */
  public Minute plus(Minute other) {
    return new Minute(
        number,
        growth + other.growth,
        completed + other.completed,
        failed + other.failed,
        runs + other.runs,
        runMillis + other.runMillis,
        Math.max(longestRunMillis, other.longestRunMillis));
  }

  void writeTo(BinaryWriter out) {
    out.i64(number).i64(growth).i64(completed).i64(failed);
    out.i64(runs).i64(runMillis).i64(longestRunMillis);
  }

  static Minute readFrom(BinaryReader in) {
    return new Minute(in.i64(), in.i64(), in.i64(), in.i64(), in.i64(), in.i64(), in.i64());
  }
}
