package dev.mesh.alerts;

import java.util.List;

/**
 * The newest failed tasks, grouped by their errors.
 *
 * @param failed the number of failed tasks that the mesh keeps
 * @param examined the number of tasks in the groups, listed or not
 * @param groups the {@value #MAX_GROUPS} largest groups
 */
public record FailureReport(long failed, int examined, List<FailureGroup> groups, int moreGroups) {
  private static final int MAX_GROUPS = 50;

  public static FailureReport of(FailureSample sample) {
    List<FailureGroup> all = FailureGroup.allOf(sample.tasks());
    int listed = Math.min(MAX_GROUPS, all.size());
    return new FailureReport(
        sample.failed(), sample.tasks().size(), all.subList(0, listed), all.size() - listed);
  }
}
