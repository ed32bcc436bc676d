package dev.mesh.peer.status;

import dev.mesh.protocols.Plural;
import dev.mesh.protocols.ShellWords;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskCounts.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Reports the kinds of tasks that run out of disk space. A nearly full kind is a warning, and a
 * full one is a problem.
 */
final class FullKinds {
  /** A kind is refused a little below its whole share, as soon as the next task does not fit. */
  private static final double FULL = 0.99;

  private static final int PERCENT = 100;

  private FullKinds() {}

  static Diagnosis addTo(Diagnosis mesh, TaskCounts counts) {
    List<Kind> kinds =
        counts.kinds().stream()
            .filter(Kind::isNearlyFull)
            .sorted(Comparator.comparingDouble(Kind::usedShare).reversed())
            .toList();
    if (kinds.isEmpty()) {
      return mesh;
    } else if (kinds.get(0).usedShare() < FULL) {
      return mesh.with(List.of(finding(kinds, "at 100% its new tasks are refused")));
    }
    List<Finding> problems = new ArrayList<>(mesh.problems());
    problems.add(finding(kinds, "its new tasks are refused"));
    Diagnosis.Status status =
        mesh.status() == Diagnosis.Status.HEALTHY ? Diagnosis.Status.DEGRADED : mesh.status();
    return new Diagnosis(
        status, problems, mesh.warnings(), mesh.stopRisk(), mesh.shards(), mesh.stalls());
  }

  /** Names the first kind, and counts the others. */
  private static Finding finding(List<Kind> kinds, String effect) {
    Kind fullest = kinds.get(0);
    String others =
        kinds.size() == 1
            ? ""
            : " (further kinds above 80%%: %d, see GET /v1/counts)".formatted(kinds.size() - 1);
    return new Finding(
        "kind '%s' uses %d%% of its share of the disk for %s; %s%s"
            .formatted(
                fullest.name(),
                (int) (PERCENT * fullest.usedShare()),
                Plural.of(fullest.states().open(), "open task"),
                effect,
                others),
        "add workers, or cancel tasks ('mesh tasks %s --status queued' says why they wait); or free disk space, or raise mesh.tasks.max-open-bytes"
            .formatted(ShellWords.option("--kind", fullest.name())));
  }
}
