package dev.mesh.protocols.tasks.dispatch;

/** The number of successful and failed runs at a worker. */
public record EndedRuns(int successes, int failures) {
  EndedRuns plus(EndedRuns more) {
    return new EndedRuns(successes + more.successes, failures + more.failures);
  }
}
