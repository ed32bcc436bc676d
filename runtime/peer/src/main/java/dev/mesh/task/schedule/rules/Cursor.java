package dev.mesh.task.schedule.rules;

/**
 * How far a schedule has come in its times. All times are in milliseconds since 1970.
 *
 * @param next the first time that has not been handled, or {@link Times#NEVER}
 * @param movedAt the clock when the cursor last moved
 * @param run the latest times that have run with no time left out in between
 * @param runBefore covers all other times that have run
 */
public record Cursor(long next, long movedAt, Span run, Span runBefore, Rewind rewind) {

  /**
   * Where the cursor was when the clock last went back.
   *
   * @param run covers the times that had run and that come again
   * @param count how often the clock has gone back
   */
  public record Rewind(long movedAt, Span run, int count) {
    static final Rewind NONE = new Rewind(Long.MIN_VALUE, Span.EMPTY, 0);
  }

  static Cursor startingAt(long next, long now) {
    return new Cursor(next, now, Span.EMPTY, Span.EMPTY, Rewind.NONE);
  }

  /** Returns the cursor after {@code time} has run. */
  Cursor after(long time, Times times, long now) {
    boolean continues = !run.isEmpty() && times.after(run.last()) == time;
    Span latest = new Span(continues ? run.first() : time, time);
    Span before = continues ? runBefore : runBefore.including(run);
    return new Cursor(times.after(time), now, latest, before, rewind);
  }

  /** Returns a cursor that goes on at {@code time}. */
  Cursor moveTo(long time, long now) {
    return new Cursor(time, now, run, runBefore, rewind);
  }

  /**
   * Returns the cursor for a clock that has gone back. Times that come again run again, because the
   * schedule would stand still otherwise. If only one time comes again, it does not run twice. The
   * latest time that has passed while the jump was not yet followed runs, too.
   */
  Cursor rewind(Times times, long now) {
    long recent = times.after(now - SteadyClock.MAX_DELAY_MILLIS);
    long first = recent <= now ? times.latest(recent, now) : recent;
    Span repeated = run.from(first).including(runBefore.from(first));
    Rewind latest = new Rewind(movedAt, repeated, rewind.count() + 1);
    return first == run.last()
        ? new Cursor(times.after(first), now, run, runBefore, latest)
        : new Cursor(first, now, Span.EMPTY, runBefore.including(run), latest);
  }

  /** Returns whether the clock is past the point from which it went back, and the cursor is not. */
  boolean hasClockReturned(long now) {
    return next <= rewind.movedAt() && rewind.movedAt() <= now;
  }

  /** Returns the end of the task's id for a time. A time that runs again needs another id. */
  String suffixOf(long time) {
    return rewind.run().contains(time) ? ":again-" + rewind.count() : "";
  }
}
