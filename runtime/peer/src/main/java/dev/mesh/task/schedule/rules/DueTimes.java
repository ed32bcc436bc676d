package dev.mesh.task.schedule.rules;

import dev.mesh.task.schedule.rules.Definition.Missed;
import dev.mesh.task.schedule.rules.SteadyClock.Reading;
import java.util.ArrayList;
import java.util.List;

/** Decides which times of the schedules run, as the clock moves on or goes back. */
public final class DueTimes {
  /**
   * How late a time can be before it counts as missed. A clock that goes back by less is waited
   * for.
   */
  static final long GRACE_MILLIS = 60_000;

  private DueTimes() {}

  /** Returns the next step of up to {@code limit} schedules; empty if there is nothing to do. */
  public static List<Event> advance(ScheduleTable table, Reading clock, int limit) {
    long now = clock.now();
    List<Event> events = new ArrayList<>();
    for (Entry ahead : table.movedAfter(now + GRACE_MILLIS, limit)) {
      Cursor rewound = ahead.cursor().rewind(ahead.times(), now);
      events.add(new Event.Moved(ahead.name(), rewound));
    }
    if (events.isEmpty()) {
      table.dueAt(now, limit).forEach(due -> events.addAll(step(due, clock)));
    }
    return events;
  }

  /**
   * Handles the next time of a schedule, which is due. The last event moves the cursor.
   *
   * <p>{@link Missed#ALL} makes up for the times when no peer ran the schedule. The times that a
   * clock has jumped over are no such times, and only the latest of them runs.
   */
  static List<Event> step(Entry entry, Reading clock) {
    long now = clock.now();
    Cursor cursor = entry.cursor();
    Times times = entry.times();
    long time = cursor.next();
    if (!isWithinGrace(time, now) && cursor.hasClockReturned(now)) {
      return missUpTo(entry, cursor.rewind().movedAt(), now); // handled before the clock went back
    }
    boolean makesUpForAll = entry.definition().missed() == Missed.ALL;
    if (isWithinGrace(time, now) || (makesUpForAll && !clock.jumpedOver().contains(time))) {
      return begin(entry, time, now);
    }
    long latest =
        times.latest(time, makesUpForAll ? Math.min(now, clock.jumpedOver().last()) : now);
    if (entry.definition().missed() == Missed.NONE && !isWithinGrace(latest, now)) {
      return missUpTo(entry, latest, now);
    }
    List<Event> events = new ArrayList<>(latest == time ? List.of() : List.of(missed(entry)));
    events.addAll(begin(entry, latest, now));
    return events;
  }

  private static boolean isWithinGrace(long time, long now) {
    return now - time <= GRACE_MILLIS;
  }

  private static List<Event> missUpTo(Entry entry, long last, long now) {
    Cursor later = entry.cursor().moveTo(entry.times().after(last), now);
    return List.of(missed(entry), new Event.Moved(entry.name(), later));
  }

  private static Event missed(Entry entry) {
    return new Event.Ended(
        entry.name(), new Run(entry.cursor().next(), "", Run.Outcome.MISSED, ""));
  }

  private static List<Event> begin(Entry entry, long time, long now) {
    Cursor cursor = entry.cursor();
    return List.of(
        new Event.Begun(entry.name(), Run.pending(time, cursor.suffixOf(time))),
        new Event.Moved(entry.name(), cursor.after(time, entry.times(), now)));
  }
}
