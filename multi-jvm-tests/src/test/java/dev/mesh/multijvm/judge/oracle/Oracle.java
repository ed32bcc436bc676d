package dev.mesh.multijvm.judge.oracle;

import dev.mesh.multijvm.judge.programs.Grammar;
import dev.mesh.multijvm.judge.world.Log;
import java.util.List;
import java.util.stream.Stream;

/**
 * Judges a play by the world's log and the public views. It reads no history, and does not predict
 * the winner of a race.
 *
 * <ol>
 *   <li>A task leaves exactly the effects that its handler was told of: {@link Books}, {@link
 *       Drops}.
 *   <li>Each undo follows its effect, and has the same tenant: {@link Books}.
 *   <li>Each accepted signal is heard once and in order, passes on, or is unread: {@link Mail}.
 *   <li>Each run sees what the earlier runs saw: {@link Replays}.
 *   <li>Each task ends, and the advice for a stuck one works: {@code Play} and {@code Operator}.
 *   <li>Each failure, warning and refusal has a drawn cause: {@link Causes}.
 *   <li>Only a decision ends a task that waits for fixes: {@link Decisions}. After a rollback, it
 *       goes on by itself: {@code Fixer}.
 *   <li>A program without a race has one {@link #ending} on all stages.
 * </ol>
 *
 * <p>{@link Excuses} has the only caveats that count.
 */
public final class Oracle {
  private Oracle() {}

  public static void judge(Log log) {
    new Books(log).check();
    new Mail(log).check();
    new Replays(log).check();
    new Causes(log).check();
    new Decisions(log).check();
  }

  /**
   * Tells whether a play must end as on all other stages. Not each kit can run a task again. Unless
   * its task waits for a fix, a refused result leaves that task stuck in some languages and failed
   * in others.
   */
  public static boolean hasOneEnding(Log log) {
    boolean failsOfBadCode =
        Stream.concat(log.stuck.stream(), log.views.values().stream())
            .anyMatch(it -> Causes.BAD_CODE.matcher(it.error()).find());
    return !failsOfBadCode
        && !log.isRough()
        && log.reruns.isEmpty()
        && !Grammar.hasRace(log.program);
  }

  /** Returns the effects in their order, and the status of each frame's task. */
  public static List<String> ending(Log log) {
    return Stream.concat(
            log.effects.stream().map(it -> it.order().address()),
            log.lastRuns().stream()
                .filter(it -> !it.entries.isEmpty())
                .map(it -> it.frame + " " + log.viewsOf(it.task).get(0).status()))
        .toList();
  }
}
