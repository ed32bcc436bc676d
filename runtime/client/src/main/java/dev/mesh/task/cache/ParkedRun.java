package dev.mesh.task.cache;

/** A kept run about whose task the worker should ask the mesh. Thread-safe. */
public final class ParkedRun {
  private final HostedRun run;
  private final Turn last;

  ParkedRun(HostedRun run, Turn last) {
    this.run = run;
    this.last = last;
  }

  public String task() {
    return last.task.id();
  }

  /** Evicts the run unless its task still waits for it. A run that has gone on since stays. */
  public void judge(boolean isOpen, long token) {
    if (!isOpen || token != last.task.token()) {
      run.evictAfter(last);
    }
  }
}
