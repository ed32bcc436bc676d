package dev.mesh.client.operator;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The slots that the tasks of one kind need.
 *
 * @param slotsNeeded the tasks that run, and those that lack only a worker
 * @param atLeast whether the ledgers may have more such tasks than they have counted
 */
public record KindDemand(
    String kind, long slotsNeeded, boolean atLeast, List<Part> byCapabilities) {
  /** The tasks with one set of capabilities, and the workers that can run these tasks. */
  public record Part(
      List<String> capabilities,
      long slotsNeeded,
      long running,
      long due,
      Duration oldestWait,
      int workers,
      long slots,
      Optional<String> why) {}

  /** The kinds that have work or a worker, in alphabetical order. */
  public record All(List<KindDemand> kinds, boolean truncated) {}
}
