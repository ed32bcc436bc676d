package dev.mesh.testkit.workflow;

import static dev.mesh.testkit.workflow.Oracle.require;

import dev.mesh.testkit.workflow.Story.End;
import dev.mesh.testkit.workflow.Story.Run;
import dev.mesh.testkit.workflow.Story.Work;
import java.util.List;

/**
 * Checks which runs are exact, that these warn only of lost tries, and the keys and numbers of all
 * tries.
 */
record ExactOracle(Story story, Plan plan) {

  void check() {
    story.runs.forEach(this::checkRun);
    if (new Promises(plan).asksForKeys()) {
      story.works.forEach(this::checkKey);
      story.works.stream().filter(it -> !isAfterRerun(it)).forEach(this::checkNumber);
    }
  }

  private void checkRun(Run run) {
    boolean hasLostTry = story.runsOf(run.part).stream().anyMatch(Run::isStopped);
    require(
        !run.isExact
            || run.warnings
                .lines()
                .filter(it -> !isInherited(it))
                .allMatch(it -> hasLostTry && it.contains("has not told its outcome")),
        "an exact run has a warning",
        run.warnings);
    require(run.isExact || plan.exactness() != Exactness.ALWAYS, "a run is not exact", run.part);
    boolean keepsRules =
        story.runsOf(run.part).stream()
            .takeWhile(it -> !it.equals(run))
            .filter(it -> it.hasEnded(End.WAITS))
            .allMatch(it -> it.isExact == run.isExact);
    require(keepsRules || story.rerun.isPresent(), "an open task has changed its rules", run.part);
  }

  /** A task that turns exact keeps the warnings of its earlier runs. */
  private boolean isInherited(String warning) {
    return story.runs.stream().anyMatch(it -> !it.isExact && it.warnings.contains(warning));
  }

  private boolean isAfterRerun(Work work) {
    return story.rerun.filter(it -> it.at().isBefore(work.at)).isPresent();
  }

  private void checkKey(Work work) {
    List<Work> tries = story.worksOf(work.run.part, work.step);
    for (Work other : story.works) {
      boolean isSame = other.key.equals(work.key);
      if (!tries.contains(other)) {
        require(!isSame, "two steps share a key", work, other);
      } else if (work.run.part.equals(Interpreter.ROOT)
          && isAfterRerun(work) != isAfterRerun(other)) {
        require(!isSame, "a rerun has kept a key", work);
      } else if (work.run.part.equals(Interpreter.ROOT) || story.rerun.isEmpty()) {
        require(isSame, "a step has had two keys", work, other);
      }
    }
  }

  /**
   * A number repeats only after a stop, a retry by hand, or a failure that the handler has held
   * over a wait.
   */
  private void checkNumber(Work work) {
    List<Work> tries = story.worksOf(work.run.part, work.step);
    if (tries.indexOf(work) == 0) {
      require(work.tryNumber == 1, "a first try has another number than 1", work);
      return;
    }
    Work last = tries.get(tries.indexOf(work) - 1);
    boolean mayRepeat =
        last.run.isStopped()
            || last.run.end.isEmpty()
            || story.retries.stream().anyMatch(last.at::isBefore)
            || story.runsOf(work.run.part).stream()
                .filter(it -> it.hasEnded(End.WAITS) || it.isStopped())
                .flatMap(it -> it.all(Story.Saw.class))
                .anyMatch(it ->
                    it.awaited().contains(work.step)
                        && last.at.isBefore(it.at())
                        && it.at().isBefore(work.at));
    require(
        work.tryNumber == last.tryNumber + 1 || (mayRepeat && work.tryNumber == last.tryNumber),
        "a try has the wrong number",
        work,
        last.tryNumber,
        work.tryNumber);
  }
}
