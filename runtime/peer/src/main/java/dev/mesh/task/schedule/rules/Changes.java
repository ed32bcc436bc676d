package dev.mesh.task.schedule.rules;

import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.schedule.rules.SteadyClock.Reading;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Turns the calls of users into events. A repeated call has no events. A call that is refused
 * throws {@link TasksException}, and changes nothing.
 */
public final class Changes {
  /** The most bytes in one table. Its snapshot must stay well below the journal's 64 MiB. */
  static final long MAX_BYTES = 16L << 20;

  /** The most runs of one schedule that wait for the ledger. */
  static final int MAX_PENDING = 8;

  private Changes() {}

  /** Adds or replaces a schedule. If its times stay the same, none of them is lost or repeated. */
  public static List<Event> put(
      ScheduleTable table, String name, Definition definition, Reading clock) {
    Optional<Entry> known = table.find(name);
    if (known.filter(it -> it.definition().equals(definition)).isPresent()) {
      return List.of();
    }
    checkRoom(table, name, definition, known);
    long now = clock.now();
    if (known.isEmpty()) {
      Cursor first = Cursor.startingAt(definition.times().after(now), now);
      return List.of(new Event.Defined(name, definition, first));
    }
    Entry entry = known.get();
    if (entry.definition().hasTimesOf(definition)) {
      return List.of(new Event.Defined(name, definition, entry.cursor()));
    }
    List<Event> events = new ArrayList<>();
    if (entry.awaitsNextTime() && entry.cursor().next() <= now) {
      events.addAll(DueTimes.step(entry, clock)); // the due time belongs to the old definition
    }
    Cursor cursor = entry.cursor().moveTo(definition.times().after(now), now);
    events.add(new Event.Defined(name, definition, cursor));
    return events;
  }

  /** Puts and pauses a schedule in one write, so that no time can run in between. */
  public static List<Event> putPaused(
      ScheduleTable table, String name, Definition definition, Reading clock) {
    List<Event> events = new ArrayList<>(put(table, name, definition, clock));
    if (table.find(name).filter(Entry::paused).isEmpty()) {
      events.add(new Event.Paused(name, true));
    }
    return events;
  }

  private static void checkRoom(
      ScheduleTable table, String name, Definition definition, Optional<Entry> known) {
    long growth =
        known
            .map(it -> it.with(definition).size() - it.size())
            .orElse(Entry.OVERHEAD_BYTES + definition.size());
    if (growth > 0 && table.bytes() + growth > MAX_BYTES) {
      throw new TasksException(
          Code.TOO_LARGE,
          "schedule '%s' needs %d more bytes, but its shard holds %d of at most %d; remove schedules, or make their payloads smaller"
              .formatted(name, growth, table.bytes(), MAX_BYTES));
    }
  }

  /** Removes a schedule with its pending runs. */
  public static List<Event> remove(ScheduleTable table, String name) {
    return table.find(name).isEmpty() ? List.of() : List.of(new Event.Removed(name));
  }

  /** Pauses or resumes a schedule. The times of the pause are left out. */
  public static List<Event> pause(ScheduleTable table, String name, boolean paused, long now) {
    Entry entry = existing(table, name);
    if (entry.paused() == paused) {
      return List.of();
    }
    Cursor cursor = entry.cursor().moveTo(entry.times().after(now), now);
    return paused
        ? List.of(new Event.Paused(name, true))
        : List.of(new Event.Paused(name, false), new Event.Moved(name, cursor));
  }

  /** Begins a run outside of the schedule's times, even if the schedule is paused. */
  public static List<Event> runNow(ScheduleTable table, String name, Run run) {
    Entry entry = existing(table, name);
    if (entry.runs().stream().anyMatch(run::matches)) {
      return List.of();
    } else if (entry.pending().size() >= MAX_PENDING) {
      throw new TasksException(
          Code.TOO_MUCH,
          "%d runs of schedule '%s' already wait for the ledger; try again later"
              .formatted(MAX_PENDING, name));
    }
    return List.of(new Event.Begun(name, run));
  }

  /**
   * Adopts a schedule of data format 4.
   *
   * @param next the first time that the schedule has not handled; empty if its chain had broken
   * @param open the latest run whose task is still open
   */
  public static Event.Adopted adopt(
      String name, Definition definition, Optional<Long> next, Optional<Run> open, long now) {
    Cursor cursor = Cursor.startingAt(next.orElseGet(() -> definition.times().after(now)), now);
    Entry entry = Entry.of(name, definition, cursor);
    return new Event.Adopted(open.map(entry::end).orElse(entry));
  }

  private static Entry existing(ScheduleTable table, String name) {
    return table.find(name).orElseThrow(() -> notFound(name));
  }

  public static TasksException notFound(String name) {
    return new TasksException(Code.NOT_FOUND, "there is no schedule '%s'".formatted(name));
  }
}
