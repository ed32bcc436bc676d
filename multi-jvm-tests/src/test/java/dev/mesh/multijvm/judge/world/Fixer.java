package dev.mesh.multijvm.judge.world;

import dev.mesh.multijvm.judge.programs.Bug;
import dev.mesh.multijvm.judge.programs.Event;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Trait;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Looks after the tasks that wait for a fix. They get a rollback, and must then go on alone. */
final class Fixer {
  private static final Duration SLOW_FIX = Duration.ofMinutes(10);

  /**
   * The tries with good code that may fail alike, because a partner is busy or a step times out.
   */
  private static final int MAX_TRIES = 3;

  private final Log log;
  private final Stage stage;
  private final Callers callers;
  private final Operator operator;
  private final Map<String, Set<Run>> tries = new HashMap<>();

  Fixer(Log log, Stage stage, Callers callers, Operator operator) {
    this.log = log;
    this.stage = stage;
    this.callers = callers;
    this.operator = operator;
  }

  /** Acts on the latest views, which must have been read after these runs began. */
  void attend(List<Run> runs) {
    boolean isFirst = log.waits.isEmpty();
    List<Stage.View> waiting = log.views.values().stream().filter(Stage.View::waitsForFix).toList();
    waiting.forEach(it -> log.waits.computeIfAbsent(it, any -> log.write("WAITS " + it)));
    if (isFirst && !waiting.isEmpty()) {
      callers.fire(log.program, Option.UNFIXED, waiting.get(0).id());
      if (log.isInKit && log.program.has(Option.SLOW_FIX)) {
        stage.pass(SLOW_FIX);
      }
      return;
    }
    for (Stage.View task : waiting) {
      operator.mend();
      runs.stream()
          .filter(it -> it.task.equals(task.id()))
          .reduce((earlier, later) -> later)
          .filter(it -> !it.has(Trait.BAD))
          .ifPresent(it -> help(task, it));
    }
  }

  /** A rollback passes over a stray step only if nothing has gone on beside that step. */
  private boolean isBoundToStray(Stage.View task) {
    boolean hasParallelCalls =
        !Collections.disjoint(
            log.program.words(),
            List.of("listen", "branches", "parallel", "meanwhile", "then", "first"));
    return task.fix().contains("their old way")
        && hasParallelCalls
        && log.program.tree().stream()
            .anyMatch(it -> it.hasBug(Bug.STRAY_STEP) || it.hasBug(Bug.STRAY_VERSION));
  }

  /** Cancels a task if its error advises that, and terminates one that no rollback can help. */
  private void help(Stage.View task, Run run) {
    Set<Run> failed =
        tries.computeIfAbsent(task.id() + task.stopping() + task.fix(), any -> new HashSet<>());
    failed.add(run);
    boolean isHopeless = task.fix().contains("drawn slip");
    if (!task.stopping() && (isHopeless || task.fix().contains(", or cancel "))) {
      log.happen(Event.CANCEL);
      stage.cancel(task.id());
    } else if (isHopeless || failed.size() > MAX_TRIES) {
      log.require(isHopeless || isBoundToStray(task), "a task does not go on after the fix", task);
      operator.attempt("GIVEN UP", () -> Operator.terminate(log, stage, task.id()));
    }
  }
}
