package dev.mesh.protocols.simulation;

import java.util.List;
import java.util.function.LongUnaryOperator;

/**
 * Runs a simulation with many seeds. System properties control it: {@code mesh.sim.seeds} is the
 * number of seeds, {@code mesh.sim.first} the first one (default 1), and {@code mesh.sim.seed}
 * repeats a single one. {@code mesh.sim.factor} multiplies the usual number of seeds; Maven's
 * profile {@code long} sets it.
 */
public final class Seeds {
  private Seeds() {}

  /**
   * Runs the simulation for each seed. Every tenth seed runs twice, to prove that the seed decides
   * everything.
   *
   * @param usual the number of seeds if no system property says otherwise
   * @param simulation takes a seed and returns a hash of everything that happened
   */
  public static void run(int usual, LongUnaryOperator simulation) {
    Long only = Long.getLong("mesh.sim.seed");
    long first = only == null ? Long.getLong("mesh.sim.first", 1) : only;
    long count = Long.getLong("mesh.sim.seeds", usual * Long.getLong("mesh.sim.factor", 1));
    long last = only == null ? first + count - 1 : only;
    for (long seed = first; seed <= last; seed++) {
      run(seed, only != null || seed % 10 == 0, simulation);
    }
  }

  /** Runs the simulation for these seeds, unless system properties choose others. */
  public static void run(List<Long> seeds, LongUnaryOperator simulation) {
    if (Long.getLong("mesh.sim.seed") == null && Long.getLong("mesh.sim.seeds") == null) {
      seeds.forEach(seed -> run(seed, false, simulation));
    }
  }

  private static void run(long seed, boolean twice, LongUnaryOperator simulation) {
    if (Thread.currentThread().isInterrupted()) {
      throw new AssertionError("the test has timed out before seed " + seed);
    }
    long trace = trace(seed, simulation);
    if (twice && trace != trace(seed, simulation)) {
      throw new AssertionError("seed " + seed + " does not replay: two runs differ");
    }
  }

  private static long trace(long seed, LongUnaryOperator simulation) {
    try {
      return simulation.applyAsLong(seed);
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError(
          "seed " + seed + " fails (replay it with -Dmesh.sim.seed=" + seed + "): " + e, e);
    }
  }
}
