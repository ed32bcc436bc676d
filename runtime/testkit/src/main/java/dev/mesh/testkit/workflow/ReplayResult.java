package dev.mesh.testkit.workflow;

/** The result of a {@link WorkflowKit#replay} that has found no task that would stop. */
public final class ReplayResult {
  private final int passed;
  private final int unchecked;
  private final String report;

  ReplayResult(int passed, int unchecked, String report) {
    this.passed = passed;
    this.unchecked = unchecked;
    this.report = report;
  }

  /** Returns the number of tasks whose whole history fits the handlers. */
  public int passed() {
    return passed;
  }

  /** Returns the number of tasks of which the replay cannot know whether they would stop. */
  public int unchecked() {
    return unchecked;
  }

  /** Returns a text with both numbers that names up to 1,000 unchecked tasks, and says why. */
  public String report() {
    return report;
  }

  @Override
  public String toString() {
    return report;
  }
}
