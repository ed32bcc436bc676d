package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import dev.mesh.protocols.tasks.spec.Seed;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Checks that two runs get the same seed exactly if they do the same work. */
final class TaskSeedChecks {
  /** The work of a task and its clean-up, until the task continues as new or is run again. */
  static final class Work {
    private Optional<Seed> seed = Optional.empty();
  }

  private final Map<Seed, Work> owners = new HashMap<>();

  void check(ModelTask.Award award, Seed seed) {
    Work work = award.generation.work;
    assertEquals(work.seed.orElse(seed), seed, () -> award.task + " has lost its seed");
    work.seed = Optional.of(seed);
    assertSame(
        work, owners.computeIfAbsent(seed, any -> work), () -> award.task + " has a used seed");
  }
}
