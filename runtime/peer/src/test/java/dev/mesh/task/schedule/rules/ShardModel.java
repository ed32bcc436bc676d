package dev.mesh.task.schedule.rules;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.schedule.rules.Definition.Missed;
import dev.mesh.task.schedule.rules.Run.Outcome;
import dev.mesh.task.schedule.rules.Submissions.Attempt;
import dev.mesh.task.schedule.rules.Submissions.Result;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A shard with its journal, its clocks and the ledger, all on one thread. */
final class ShardModel {
  static final long SECOND = 1_000;
  static final long MINUTE = 60 * SECOND;
  static final long HOUR = 60 * MINUTE;
  static final long START = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

  /** The tasks by id, in the order of their submission. */
  final Map<String, Attempt> ledger = new LinkedHashMap<>();

  final Set<String> openTasks = new HashSet<>();
  final Deque<Attempt> attempts = new ArrayDeque<>();
  ScheduleTable table = new ScheduleTable();

  /** The true time since {@link #START}, which is also the monotonic clock. */
  long elapsed;

  /** How far the wall clock is ahead. */
  long clockError;

  private final List<byte[]> journal = new ArrayList<>();
  private final Deque<Result> results = new ArrayDeque<>();
  private byte[] snapshot = ScheduleCodec.encodeTable(table);
  private Submissions submissions = new Submissions();
  private SteadyClock clock = new SteadyClock();

  static Definition definition(String when, Missed missed, boolean skipsOverlap, String job) {
    return new Definition(when, "UTC", missed, skipsOverlap, Bytes.utf8(job));
  }

  SteadyClock.Reading clock() {
    return clock.read(START + elapsed + clockError, elapsed);
  }

  void put(String name, Definition definition) {
    persist(Changes.put(table, name, definition, clock()));
  }

  void persist(List<Event> events) {
    if (!events.isEmpty()) {
      journal.add(ScheduleCodec.encode(events));
      events.forEach(table::apply);
      table.checkInvariants();
    }
  }

  void snapshot() {
    snapshot = ScheduleCodec.encodeTable(table);
    journal.clear();
  }

  /** Loses everything that is not stored. */
  void restart() {
    table = ScheduleCodec.decodeTable(snapshot);
    journal.forEach(events -> ScheduleCodec.decode(events).forEach(table::apply));
    submissions = new Submissions();
    clock = new SteadyClock();
    attempts.clear();
    results.clear();
  }

  /** Does what the actor does at a tick, and returns whether anything happened. */
  boolean tick() {
    List<Event> events = new ArrayList<>();
    while (!results.isEmpty()) {
      submissions.end(table, results.remove(), elapsed).ifPresent(events::add);
    }
    events.addAll(DueTimes.advance(table, clock(), 2));
    persist(events);
    return attempts.addAll(submissions.start(table, elapsed)) || !events.isEmpty();
  }

  /** Lets the ledger carry out an attempt. */
  Outcome carryOut(Attempt attempt) {
    String id = attempt.run().taskId(attempt.name());
    if (attempt.unlessOpen().filter(openTasks::contains).isPresent()) {
      return Outcome.SKIPPED;
    } else if (ledger.putIfAbsent(id, attempt) == null) {
      openTasks.add(id);
    }
    return Outcome.SUBMITTED;
  }

  void answer(Attempt attempt, Outcome outcome) {
    results.add(new Result(attempt.name(), attempt.run().with(outcome)));
  }

  /** Works without faults until nothing is due. */
  void settle() {
    do {
      while (!attempts.isEmpty()) {
        Attempt attempt = attempts.remove();
        answer(attempt, carryOut(attempt));
      }
    } while (tick());
  }

  /** Runs for a time, and returns the tasks that were submitted meanwhile. */
  List<Attempt> runFor(long millis) {
    int before = ledger.size();
    settle();
    for (long end = elapsed + millis; elapsed < end; ) {
      elapsed += SECOND;
      settle();
    }
    return ledger.values().stream().skip(before).toList();
  }
}
