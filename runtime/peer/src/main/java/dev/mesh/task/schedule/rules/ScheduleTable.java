package dev.mesh.task.schedule.rules;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * The schedules of one shard. Only {@link #apply} changes them. Not thread-safe.
 *
 * <ul>
 *   <li>What a user's call changes: {@link Changes}.
 *   <li>Which times run, are late or are missed: {@link DueTimes}.
 *   <li>When the task of a run is submitted: {@link Submissions}.
 *   <li>What a jump of the clock does: {@link SteadyClock} and {@link Cursor}.
 * </ul>
 *
 * <pre>
 * a schedule is    and then                     event          it becomes
 * waiting          its next time is due         Begun, Moved   running
 * waiting          a time is missed             Ended, Moved   waiting
 * waiting, paused  a user runs it now           Begun          running
 * running          the ledger answers           Ended          waiting, or paused
 * any              a user pauses or resumes it  Paused         paused, or waiting
 * any              the clock has gone back      Moved          the same
 * any              a user replaces it           Defined        the same
 * any              a user removes it            Removed        gone
 * </pre>
 *
 * <p>A run is stored before its task is submitted. So an actor that has been fenced begins nothing,
 * and its successor finishes what has begun.
 */
public final class ScheduleTable {
  private final NavigableMap<String, Entry> byName = new TreeMap<>();

  /** The schedules that wait for their next time. */
  private final NavigableSet<Entry> byNext =
      new TreeSet<>(
          Comparator.comparingLong((Entry it) -> it.cursor().next()).thenComparing(Entry::name));

  /** All schedules; those whose cursor has moved at the latest clock reading come first. */
  private final NavigableSet<Entry> byLastMove =
      new TreeSet<>(
          Comparator.comparingLong((Entry it) -> -it.cursor().movedAt())
              .thenComparing(Entry::name));

  /** The names of the schedules that have pending runs, oldest first. */
  private final Set<String> running = new LinkedHashSet<>();

  /** The sum of the entries' sizes. */
  private long bytes;

  private boolean hasTakenOver;

  public void apply(Event event) {
    hasTakenOver |= !(event instanceof Event.Adopted);
    if (event instanceof Event.Defined it) {
      add(
          remove(it.name())
              .map(known -> known.with(it.definition()).with(it.cursor()))
              .orElseGet(() -> Entry.of(it.name(), it.definition(), it.cursor())));
    } else if (event instanceof Event.Removed it) {
      remove(it.name());
    } else if (event instanceof Event.Paused it) {
      update(it.name(), entry -> entry.withPaused(it.paused()));
    } else if (event instanceof Event.Moved it) {
      update(it.name(), entry -> entry.with(it.cursor()));
    } else if (event instanceof Event.Begun it) {
      update(it.name(), entry -> entry.begin(it.run()));
    } else if (event instanceof Event.Ended it) {
      update(it.name(), entry -> entry.end(it.run()));
    } else if (event instanceof Event.Adopted it) {
      add(it.entry());
    }
  }

  private void update(String name, UnaryOperator<Entry> change) {
    add(change.apply(remove(name).orElseThrow()));
  }

  private void add(Entry entry) {
    byName.put(entry.name(), entry);
    byLastMove.add(entry);
    if (entry.awaitsNextTime()) {
      byNext.add(entry);
    } else if (!entry.pending().isEmpty()) {
      running.add(entry.name());
    }
    bytes += entry.size();
  }

  private Optional<Entry> remove(String name) {
    Entry entry = byName.remove(name);
    if (entry != null) {
      byLastMove.remove(entry);
      byNext.remove(entry);
      running.remove(name);
      bytes -= entry.size();
    }
    return Optional.ofNullable(entry);
  }

  public Optional<Entry> find(String name) {
    return Optional.ofNullable(byName.get(name));
  }

  /** Returns the schedules whose names come after {@code name}, in the order of their names. */
  public Collection<Entry> after(String name) {
    return Collections.unmodifiableCollection(byName.tailMap(name, false).values());
  }

  /** Returns whether the schedules of data format 4 need no further look. */
  public boolean hasTakenOver() {
    return hasTakenOver;
  }

  /** Returns the earliest time that a schedule waits for, or {@link Times#NEVER}. */
  public long nextDue() {
    return byNext.isEmpty() ? Times.NEVER : byNext.first().cursor().next();
  }

  List<Entry> dueAt(long now, int limit) {
    return byNext.stream().takeWhile(it -> it.cursor().next() <= now).limit(limit).toList();
  }

  List<Entry> movedAfter(long time, int limit) {
    return byLastMove.stream().takeWhile(it -> it.cursor().movedAt() > time).limit(limit).toList();
  }

  Iterable<String> running() {
    return running;
  }

  long bytes() {
    return bytes;
  }

  /** Throws {@link IllegalStateException} if the indexes do not match the entries. */
  void checkInvariants() {
    List<Entry> all = new ArrayList<>(byName.values());
    check(Set.copyOf(all).equals(Set.copyOf(byLastMove)), "every schedule has a last move");
    check(
        Set.copyOf(byNext).equals(Set.copyOf(all.stream().filter(Entry::awaitsNextTime).toList())),
        "exactly the waiting schedules can become due");
    check(bytes == all.stream().mapToLong(Entry::size).sum(), "the size is the entries' sum");
    for (Entry entry : all) {
      check(running.contains(entry.name()) != entry.pending().isEmpty(), "pending runs are known");
      check(entry.pending().size() <= Changes.MAX_PENDING, "pending runs are bounded");
      check(entry.ended().size() <= Entry.KEPT_RUNS, "ended runs are bounded");
    }
    check(byName.keySet().containsAll(running), "a removed schedule has no pending run");
  }

  private static void check(boolean holds, String invariant) {
    if (!holds) {
      throw new IllegalStateException("broken invariant: " + invariant);
    }
  }
}
