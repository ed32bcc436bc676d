package dev.mesh.groups;

import dev.mesh.groups.calls.LeaderService;
import java.util.Optional;

/**
 * Starts and stops the {@link LeaderService} of a replica when the replica wins and loses
 * leadership.
 */
final class ServiceRunner {
  /** Passed in place of a term if the replica is not the leader. */
  static final long NOT_LEADING = -1;

  private final Optional<LeaderService> service;
  private final LeaderService.Log log;
  private long servedTerm = NOT_LEADING;

  ServiceRunner(Optional<LeaderService> service, LeaderService.Log log) {
    this.service = service;
    this.log = log;
  }

  /**
   * Starts or stops the service if the replica's role has changed.
   *
   * @param term the term in which the replica leads, or {@link #NOT_LEADING}. A replica counts as
   *     leading only after its state machine has applied an entry of the current term, and
   *     therefore also all entries of earlier leaders
   */
  void update(long term) {
    if (term != servedTerm) {
      if (servedTerm != NOT_LEADING) {
        service.ifPresent(LeaderService::end);
      }
      servedTerm = term;
      if (term != NOT_LEADING) {
        service.ifPresent(it -> it.begin(log, term));
      }
    }
  }
}
