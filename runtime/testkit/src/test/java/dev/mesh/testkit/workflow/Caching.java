package dev.mesh.testkit.workflow;

import dev.mesh.task.cache.RunCache;
import dev.mesh.workflow.Kind;
import java.util.SplittableRandom;

/**
 * The cache of the worker in a {@link Play}. It keeps nothing, all histories, or only a few short
 * ones; and none, one or many runs. The oracle judges all of these alike.
 */
final class Caching {
  private static final long[] BYTES = {0, 3_000, 1 << 30, 1 << 30};
  private static final int[] RUNS = {0, 1, 100};

  final RunCache cache;

  private final SplittableRandom random;
  private final int runs;

  Caching(Plan plan) {
    random = new SplittableRandom(31 * plan.seed() + plan.disturbances().keySet().hashCode());
    runs = RUNS[random.nextInt(RUNS.length)];
    cache =
        plan.replaysEveryStep()
            ? RunCache.none()
            : new RunCache(
                0, BYTES[random.nextInt(BYTES.length)], random.nextInt(4) == 0 ? 10_000 : 1 << 30);
  }

  <P, R> Kind<P, R> keeping(Kind<P, R> kind) {
    return kind.keepAlive(runs);
  }

  void perhapsEvict() {
    if (random.nextInt(4) == 0) {
      cache.evictRuns();
    }
  }
}
