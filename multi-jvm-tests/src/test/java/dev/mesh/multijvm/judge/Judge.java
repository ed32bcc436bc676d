package dev.mesh.multijvm.judge;

import dev.mesh.multijvm.judge.oracle.Oracle;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Generator;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Shrinker;
import dev.mesh.multijvm.judge.stages.Venue;
import dev.mesh.multijvm.judge.world.Breach;
import dev.mesh.multijvm.judge.world.Log;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Plays seeds at venues, and collects the unexpected failures. Thread-safe. */
final class Judge {
  private static final Duration TIME_TO_SHRINK =
      Duration.ofSeconds(Long.getLong("mesh.judge.shrink-seconds", 60));

  final Coverage coverage = new Coverage();

  private final Map<String, String> failures = new ConcurrentHashMap<>();
  private final Map<Long, List<String>> endings = new ConcurrentHashMap<>();
  private final AtomicInteger plays = new AtomicInteger();
  private final AtomicInteger failedPlays = new AtomicInteger();

  Log play(Venue venue, long seed, Dialect dialect) {
    Node program = Generator.draw(seed);
    Log log = venue.play(program, dialect);
    synchronized (log) {
      coverage.add(log);
      if (log.breaches().isEmpty() && Oracle.hasOneEnding(log)) {
        List<String> own = Oracle.ending(log);
        List<String> first = endings.computeIfAbsent(seed, any -> own);
        log.require(first.equals(own), "the endings differ", first + " and " + own);
      }
    }
    plays.incrementAndGet();
    failedPlays.addAndGet(log.breaches().isEmpty() ? 0 : 1);
    for (Breach breach : Finding.unexpectedIn(log)) {
      String head =
          "seed %d in %s at %s: ".formatted(seed, dialect.word(), venue.getClass().getSimpleName());
      if (failures.putIfAbsent(breach.sign(), head + breach) == null) {
        Log least = shrink(venue, log, dialect, breach.sign());
        failures.put(breach.sign(), head + least.breaches() + "\n" + least.program + "\n" + least);
        System.out.println(failures.get(breach.sign()));
      }
    }
    return log;
  }

  /** Returns the play of the smallest program that still shows a sign. */
  private static Log shrink(Venue venue, Log failed, Dialect dialect, String sign) {
    Instant end = Instant.now().plus(TIME_TO_SHRINK);
    List<Log> failing = new ArrayList<>(List.of(failed));
    Shrinker.shrink(
        failed.program,
        smaller -> {
          if (Instant.now().isAfter(end)) {
            return false;
          }
          Log log = venue.play(smaller, dialect);
          return Finding.unexpectedIn(log).stream().anyMatch(it -> it.sign().equals(sign))
              && failing.add(log);
        });
    return failing.get(failing.size() - 1);
  }

  /** Returns one report for each sign: the seed, the shrunk program, and the end of its log. */
  List<String> failures() {
    return List.copyOf(failures.values());
  }

  @Override
  public String toString() {
    return "%d plays, %d with a breach".formatted(plays.get(), failedPlays.get());
  }
}
