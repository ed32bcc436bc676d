package dev.mesh.testkit.workflow;

import static dev.mesh.testkit.workflow.Play.TASK;

import dev.mesh.json.MeshJson;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.testkit.workflow.Story.End;
import dev.mesh.testkit.workflow.Story.Work;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TaskHandle;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/** Acts on a {@link Play} from outside: crashes, deploys, cancels, signals and reruns. */
final class Disturber {
  private final Play play;
  private final Plan plan;
  private final Story story;
  private final WorkflowKit kit;
  private final SplittableRandom random;
  private boolean isDeployed;
  private boolean isRolledBack;
  private boolean isDisturbing;
  private boolean wantsRerun;
  private int points;
  private int sent;

  Disturber(Play play, WorkflowKit kit, SplittableRandom random) {
    this.play = play;
    this.plan = play.plan;
    this.story = play.story;
    this.kit = kit;
    this.random = random;
  }

  int points() {
    return points;
  }

  boolean isDeployed() {
    return isDeployed;
  }

  /**
   * @param isInHandler whether the handler's own code runs now, and so may take its time
   */
  void point(boolean isInHandler) {
    play.replays.atPoint();
    Disturbance next = isDisturbing ? null : plan.disturbances().get(points++);
    if (next == null) {
      return;
    }
    isDisturbing = true;
    if (isInHandler) {
      play.statusOf(TASK);
    }
    disturb(next);
    play.tracker.noteStops(isInHandler);
    if (next == Disturbance.TIME_OUT && isInHandler && new Promises(plan).hasTimeOut()) {
      Oracle.require(!play.tracker.hasActiveRuns(), "a run has outlasted its time-out");
    }
    story.disturbances.add(next + "@" + play.order());
    play.statusOf(TASK);
    Thread.interrupted(); // the step ignores its interrupt
    isDisturbing = false;
    if (next == Disturbance.CANCEL && isInHandler) {
      kit.runFor(Duration.ofSeconds(5));
      play.tracker.noteStops(true);
      Thread.interrupted();
    }
  }

  private void disturb(Disturbance disturbance) {
    switch (disturbance) {
      case NEW_LEADER -> play.changeLeader();
      case SIGNAL -> signal();
      case RERUN -> {
        wantsRerun = true;
        rerun();
      }
      case DEPLOY -> deploy();
      case CRASH, CRASH_AND_DEPLOY, STOP -> {
        if (disturbance != Disturbance.STOP) {
          play.tracker.crash();
        }
        play.desk().sessionsEnded(Set.of(KitWorker.SESSION));
        play.commit();
        if (disturbance == Disturbance.CRASH_AND_DEPLOY) {
          deploy();
        }
      }
      case TIME_OUT -> {
        play.skipTo(play.nowMillis() + 2 * Api.TIME_OUT.toMillis());
      }
      case CANCEL, DEADLINE -> cancel(disturbance == Disturbance.DEADLINE);
    }
  }

  private void deploy() {
    isDeployed = plan.deploy().isPresent() && !isRolledBack;
    play.caching.cache.evictRuns();
  }

  private void cancel(boolean isDeadline) {
    boolean isOpen = play.state().find(TASK).filter(it -> it.record().isOpen()).isPresent();
    if (story.cancel.isPresent()
        || !(isOpen
            || (!isDeadline
                && plan.level() > 1
                && play.statusOf(TASK).equals(Optional.of(TaskStatus.FAILED))))) {
      return;
    }
    if (isDeadline) {
      play.skipTo(Play.DEADLINE_MILLIS + 1);
    } else {
      try {
        kit.cancel(TASK);
      } catch (TasksException hasNoSteps) {
        return;
      }
    }
    if (play.statusOf(TASK).filter(it -> it == TaskStatus.FAILED).isEmpty()) {
      story.cancel = Optional.of(play.now());
    }
    if (play.statusOf(TASK + ":cleanup").isEmpty()
        && story.runs.stream().noneMatch(it -> it.confirmed.isPresent())) {
      story.signals.clear(); // they have ended with a task that had not begun
    }
  }

  private TaskHandle<String> handleOf(String id) {
    return kit.workflows().task(Kind.of(Interpreter.KIND, String.class, String.class), id);
  }

  void rerun() {
    List<Work> finished =
        story.works.stream()
            .filter(it -> it.run.part.equals(Interpreter.ROOT) && it.code == 0)
            .toList();
    if (!wantsRerun || finished.isEmpty() || story.rerun.isPresent() || story.cancel.isPresent()) {
      return;
    }
    Work chosen = finished.get(random.nextInt(finished.size()));
    Op step = chosen.step;
    String entry = chosen.run.isExact ? step.id().replace('.', '~') : step.id();
    try {
      TaskRepair.Plan done = handleOf(TASK).repair(TaskRepair.rerunFrom(entry));
      story.rerun =
          Optional.of(
              new Story.Rerun(step, done.again().stream().map(Op::drawnIdOf).toList(), play.now()));
      play.audience.read(TASK, TASK);
    } catch (TasksException refused) {
      // The result is still under way, or the task has gone too far.
    }
  }

  boolean rollBack() {
    boolean isNeeded =
        isDeployed
            && story.runs.stream().anyMatch(it -> it.hasEnded(End.WRONG_VERSION))
            && story.runs.stream().noneMatch(it -> it.isDeployed && Oracle.hasActed(it));
    isRolledBack = isRolledBack || isNeeded;
    isDeployed = isDeployed && !isNeeded;
    if (isNeeded) {
      play.caching.cache.evictRuns();
    }
    return isNeeded;
  }

  void signal() {
    String name = Programs.SIGNALS.get(random.nextInt(3) / 2);
    String value = "s" + sent++;
    // At level 1, a clean-up takes signals only under its own id.
    String id = story.cancel.isPresent() && plan.level() == 1 ? TASK + ":cleanup" : TASK;
    boolean isLarge = sent == 1 && Op.all(plan.program()).anyMatch(Op::large);
    String content = isLarge ? value + Interpreter.PADDING : value;
    try {
      if (plan.typed().isPresent()) {
        handleOf(id).signal(Signal.of(name, String.class), content, value);
      } else {
        kit.queueSignal(id, name, value, MeshJson.write(content));
      }
      story.signals.add(new Story.Signal(name, value, play.now()));
    } catch (TasksException ended) {
      // The sender knows that this signal does not count.
    }
  }
}
