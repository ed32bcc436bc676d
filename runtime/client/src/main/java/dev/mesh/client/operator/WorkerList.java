package dev.mesh.client.operator;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The peers and programs that run tasks. The OpenAPI document describes each field.
 *
 * @param demand the kinds that need slots
 * @param truncated whether some workers or kinds did not fit
 */
public record WorkerList(
    List<Worker> workers, List<Drain> drains, List<KindDemand> demand, boolean truncated) {
  /**
   * One peer or program.
   *
   * @param id a peer's id, or a program's {@code NAME} or {@code NAME@INSTANCE}
   * @param state drained, absent, failing, resting, working or idle: the first that is true
   */
  public record Worker(
      String id,
      String name,
      boolean outside,
      String state,
      List<String> capabilities,
      int slots,
      int running,
      Optional<Integer> cpuPercent,
      long tries,
      long failures,
      double reputation,
      Duration silentFor,
      List<Kind> kinds) {}

  /**
   * A worker's part in one kind.
   *
   * @param health working, resting or failing; absent for an agent that is gone or has left
   */
  public record Kind(
      String kind,
      int running,
      long tries,
      long failures,
      String health,
      Optional<String> lastError) {}

  /**
   * A name that an operator has drained.
   *
   * @param gone whether no listed worker has this name or id
   */
  public record Drain(String worker, boolean outside, boolean gone) {}
}
