package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What one seed fixes at its start.
 *
 * @param ledgers the number of ledgers until the first restore
 * @param slots the number of handlers that each peer runs at once
 * @param faultMillis for how long faults happen and new work comes
 * @param level2At when the mesh leaves feature level 1: 0, a time of the faults, or {@link #NEVER}
 * @param level3At when a mesh that begins at level 2 leaves that: 0, or a time of the faults
 * @param highestLevel the level to which it rises
 */
record Scenario(
    Set<Feature> features,
    int ledgers,
    int slots,
    LedgerBounds bounds,
    DeskSettings settings,
    long faultMillis,
    long level2At,
    long level3At,
    int highestLevel) {
  static final long NEVER = Long.MAX_VALUE;
  static final long HOUR = 3_600_000;

  /** A retention that outlasts all jumps of the clock. */
  static final long LONG_RETENTION = 1_000 * HOUR;

  private static final long AMPLE_BYTES = 64 << 20;
  private static final int AMPLE_LINES = 1_000;
  private static final int FEW_LARGE_BYTES = 500;

  static Scenario draw(SeededRandom draws) {
    Set<Feature> features = EnumSet.noneOf(Feature.class);
    int leastPercent = draws.chance(10) ? 60 : 0; // some seeds cross many features
    Stream.of(Feature.values())
        .filter(it -> it.level < Build.LEVEL_4)
        .filter(it -> draws.chance(Math.max(it.percent, it == Feature.LOOPS ? 0 : leastPercent)))
        .forEach(features::add);
    if (features.contains(Feature.LOOPS)) {
      features.remove(Feature.WRONG_VERSIONS); // loops would run through its rounds of 10 s
    }
    int ledgers = 1 + draws.below(3);
    long faultMillis = draws.between(1_000, 4_000);
    if (faultMillis % 100
        < Feature.COMPAT.percent) { // a draw would change the seeds that tests name
      features.add(Feature.COMPAT);
    }
    if (features.contains(Feature.LIMITS)
        && faultMillis / 3 % 100 < Feature.LIMIT_OVERRIDES.percent) {
      features.add(Feature.LIMIT_OVERRIDES);
    }
    if (faultMillis / 7 % 100 < Feature.TROUBLED_WORKERS.percent) {
      features.add(Feature.TROUBLED_WORKERS);
    }
    long level2At = draws.chance(80) ? 0 : draws.chance(30) ? NEVER : draws.between(1, faultMillis);
    return new Scenario(
        features,
        ledgers,
        1 + draws.below(3),
        lowBounds(draws),
        settings(draws, features, ledgers),
        faultMillis,
        level2At,
        level2At == 0 && draws.chance(20) ? draws.between(1, faultMillis) : 0,
        Build.LATEST_LEVEL);
  }

  private static LedgerBounds lowBounds(SeededRandom draws) {
    return new LedgerBounds(
        /* historyEntries= */ draws.pick(List.of(8, 25, 50, 100)),
        /* historyBytes= */ draws.pick(List.of(1_500, 4_000, 8_000, 20_000)),
        /* previews= */ 3 + draws.below(6),
        /* previewBytes= */ draws.pick(List.of(8, 40, 200)),
        /* pageBytes= */ draws.pick(List.of(200, 1_000, 4_000)),
        /* entryBytes= */ draws.pick(List.of(300, 2_000, 8_000)),
        /* lot= */ draws.pick(List.of(1, 2, 4, 8)),
        /* copiedBytes= */ draws.pick(List.of(8, 64)),
        /* shown= */ 1 + draws.below(4),
        /* lines= */ draws.chance(15) ? 8 : AMPLE_LINES,
        /* pausedKinds= */ 1 + draws.below(2),
        /* pageWeight= */ draws.pick(List.of(200, 1_000, 4_000)),
        /* droppedIds= */ draws.pick(List.of(2, 10, 100)),
        /* keyQueue= */ draws.pick(List.of(2, 5, 100)),
        /* largeBytes= */ draws.chance(30) ? FEW_LARGE_BYTES : LedgerBounds.DEFAULT.largeBytes(),
        /* streamBytes= */ draws.pick(List.of(60, 300, 1 << 20)));
  }

  private static DeskSettings settings(SeededRandom draws, Set<Feature> features, int ledgers) {
    boolean forgets = features.contains(Feature.SHORT_RETENTION);
    long retention = forgets ? draws.between(200, 1_500) : LONG_RETENTION;
    return new DeskSettings(
        features.contains(Feature.SMALL_DISK)
            ? ledgers * draws.between(4_000, 12_000)
            : DeskSettings.BY_DISK,
        features.contains(Feature.SMALL_HEAP) ? ledgers * draws.between(500, 4_000) : AMPLE_BYTES,
        retention,
        retention * (1 + draws.below(3)),
        forgets && draws.chance(50) ? ledgers * draws.between(1_000, 5_000) : AMPLE_BYTES,
        /* minBackoffMillis= */ 20,
        /* maxBackoffMillis= */ 300,
        /* lostAfterMillis= */ draws.between(300, 2_000));
  }

  /** Returns this scenario with the bounds of real peers, at level 1, and without restores. */
  Scenario atLevel1WithRealBounds() {
    Set<Feature> rest = EnumSet.copyOf(features);
    rest.remove(Feature.RESTORES);
    return new Scenario(
        rest, ledgers, slots, LedgerBounds.DEFAULT, settings, faultMillis, NEVER, 0, 1);
  }

  /** Returns this scenario for a mesh that rises no higher than a level. */
  Scenario upTo(int level) {
    return new Scenario(
        features, ledgers, slots, bounds, settings, faultMillis, level2At, level3At, level);
  }

  /** Returns whether all of the seed runs at level 3 or above. */
  boolean isOfLevel3() {
    return level2At == 0 && level3At == 0 && highestLevel >= Build.LEVEL_3;
  }

  /** Returns the level of a mesh that has left level 1. It leaves 3 and 4 early in the faults. */
  int levelAt(long now) {
    int reached =
        now < level3At ? Build.LEVEL_2 : now < faultMillis / 10 ? Build.LEVEL_3 : Build.LEVEL_4;
    boolean isLatest = reached == Build.LEVEL_4 && now >= faultMillis / 5;
    return isLatest ? highestLevel : Math.min(reached, highestLevel);
  }

  boolean hasFewLines() {
    return bounds.lines() < AMPLE_LINES;
  }

  boolean hasFewLargeBytes() {
    return bounds.largeBytes() == FEW_LARGE_BYTES;
  }

  /** Returns how much of a history's room a value needs at least. */
  int roomFor(Bytes value) {
    boolean mayOverflow = isOfLevel3() && !hasFewLargeBytes();
    return mayOverflow ? Math.min(value.length(), Values.LONGEST_REFERENCE) : value.length();
  }

  /** Returns whether ended tasks may have to go before their retention is over. */
  boolean hasLittleRoomForEnded() {
    return settings.maxEndedBytes() < AMPLE_BYTES;
  }

  /** Returns whether an operator names a team, which matters only where room is short. */
  boolean hasTeam() {
    return hasLittleRoomForEnded() && highestLevel >= Build.LEVEL_4 && faultMillis % 3 == 0;
  }

  /** Returns whether callers start ids again. */
  boolean reusesIds() {
    return highestLevel >= Build.LEVEL_5 && faultMillis % 4 == 2;
  }

  boolean has(Feature feature) {
    return features.contains(feature);
  }

  /**
   * The parts of the load and the faults. Each seed turns on a random subset, because a seed with
   * few features goes deeper into each (swarm testing, Groce et al. 2012).
   */
  enum Feature {
    STEPS(70),
    TIMERS(40),
    SIGNALS(35),
    CHILDREN(45),
    CONTINUATIONS(35),
    PREDECESSORS(45),
    LIMITS(35),
    RATES(20),
    PRIORITIES(30),
    GROUPS(40),
    /** Earliest starts and deadlines. */
    TIMES(30),
    FAILURES(50),
    TIMEOUTS(20),
    WRONG_VERSIONS(12),
    CANCELS(50),
    PAUSES(20),
    ASSIGNMENTS(20),
    QUERIES(40),
    /** Programs outside the mesh claim tasks. */
    PROGRAMS(30),
    /** One task has many children or successors. */
    FAN_OUTS(25),
    /** Payloads, results and signals have up to 1,600 bytes. */
    LONG_VALUES(35),
    CAPABILITIES(20),
    KEYS(45, 2),
    TENANTS(25, 2),
    SEVERAL_LIMITS(35, 2),
    TAGS(25, 2),
    /** Values are uploaded in pieces, and tasks have only their references. */
    LARGE_VALUES(30, 2),
    STREAMS(30, 2),
    /** Handlers reply to signals, and signals start tasks. */
    REQUESTS(35, 2),
    /** Kinds get retentions of their own. */
    RETENTIONS(20, 2),
    REPAIRS(40, 2),
    /** An operator takes a task out, as if a rule had thrown at it. */
    DISCARDS(12, 2),
    /** The mesh is restored from a backup, with one to three ledgers. */
    RESTORES(20),
    /** A kind has no worker until all other tasks have ended. */
    ORPHANS(20),
    /** Some workflows continue as new until all other tasks have ended. */
    LOOPS(12),
    SMALL_DISK(20),
    SMALL_HEAP(15),
    /** Ended tasks and their ids are forgotten within seconds. */
    SHORT_RETENTION(30),
    STALE_REPORTS(35),
    LOSSY_NETWORK(60),
    CUT_LINKS(25),
    HELD_MAIL(35),
    ELECTIONS(60),
    CRASHES(45),
    SLOW_COMMITS(25),
    FULL_LOG(20),
    CLOCK_JUMPS(20),
    /** A {@link ColdReplica} measures every entry, and the invariants are checked after each. */
    MEASUREMENT(25),
    HEADERS(30, 3),
    /** The operator overrides limits. */
    LIMIT_OVERRIDES(30, 4),
    /** Kinds take on the rules of release 0.4, and give them up. */
    COMPAT(25, 4),
    /** A peer and a program fail every try, machines are hot or cold, and programs are drained. */
    TROUBLED_WORKERS(20, 4);

    /** The share of the seeds that have this feature. */
    final int percent;

    /** The feature level that a mesh must have before it offers this feature. */
    final int level;

    Feature(int percent) {
      this(percent, 1);
    }

    Feature(int percent, int level) {
      this.percent = percent;
      this.level = level;
    }
  }
}
