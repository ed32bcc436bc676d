package dev.mesh.testkit.workflow;

import static dev.mesh.testkit.workflow.Oracle.require;

import dev.mesh.testkit.workflow.Op.Verb;
import dev.mesh.testkit.workflow.Story.End;
import dev.mesh.testkit.workflow.Story.Rerun;
import dev.mesh.testkit.workflow.Story.Run;
import dev.mesh.testkit.workflow.Story.Saw;
import dev.mesh.testkit.workflow.Story.Work;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that an operator's rerun repeats its step and all later ones, once, and no earlier one.
 */
record RerunOracle(Story story, Plan plan, Rerun rerun) {
  void check() {
    List<Work> chosen = worksBefore(rerun.step());
    // A step that starts at most once has its place before the steps that start with it.
    Story.When begin =
        rerun.step().flag() != Op.Flag.ONCE
            ? chosen.get(0).at
            : chosen
                .get(0)
                .run
                .all(Story.Started.class)
                .filter(it -> it.op().equals(rerun.step()))
                .findFirst()
                .orElseThrow()
                .at();
    for (Work work : story.works) {
      if (work.run.part.equals(Interpreter.ROOT) && work.code == 0 && !work.isInDoubt) {
        boolean isListed = work.at.isBefore(rerun.at()) && rerun.preview().contains(work.step.id());
        require(!isListed || !work.at.isBefore(begin), "the preview has an earlier step", work);
        require(
            isListed
                || work.at.isBefore(chosen.get(chosen.size() - 1).at)
                || rerun.at().isBefore(work.at),
            "the preview lacks a later step",
            work);
        require(
            isListed
                || story.worksOf(Interpreter.ROOT, work.step).stream()
                    .noneMatch(it -> work.at.isBefore(it.at)),
            "a finished step has run again",
            work);
      }
    }
    story.runsOf(Interpreter.ROOT).stream()
        .filter(it -> !it.events.isEmpty() && rerun.at().isBefore(it.events.get(0).at()))
        .forEach(this::checkLaterRun);
  }

  private List<Work> worksBefore(Op step) {
    return story.worksOf(Interpreter.ROOT, step).stream()
        .filter(it -> it.at.isBefore(rerun.at()))
        .toList();
  }

  private void checkLaterRun(Run run) {
    require(
        !run.hasEnded(End.WRONG_VERSION)
            || (run.isDeployed && !plan.deploy().orElseThrow().isVersioned()),
        "the code does not fit the cut history",
        run.result);
    Map<String, Integer> taken = new HashMap<>();
    for (Saw saw : run.all(Saw.class).toList()) {
      Op op = saw.op();
      if (op.op() == Verb.STEP
          && saw.outcome().equals(op.id())
          && rerun.preview().contains(op.id())) {
        require(
            story.worksOf(run.part, op).stream()
                .anyMatch(
                    it -> it.code == 0 && rerun.at().isBefore(it.at) && it.at.isBefore(saw.at())),
            "a run has got a result from before the rerun",
            op.id());
      } else if (Set.of(Verb.SIGNAL, Verb.SIGNAL_WITHIN, Verb.DRAIN).contains(op.op())
          && saw.outcome().startsWith("s")) {
        List<String> sent =
            story.signals.stream()
                .filter(it -> it.name().equals(op.name()))
                .map(Story.Signal::value)
                .toList();
        require(
            sent.indexOf(saw.outcome()) + 1 == taken.merge(op.name(), 1, Integer::sum),
            "the signals do not come again in their order",
            saw.call());
      }
    }
  }
}
