package dev.mesh.peer;

import dev.mesh.task.Tasks;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Lists one task until the task ledgers answer, and then stops. A peer reports normal mode only
 * after that answer.
 */
final class LedgerProbe {
  private static final Duration RETRY = Duration.ofMillis(500);

  private LedgerProbe() {}

  enum Step {
    ASK,
    FAILED,
    ANSWERED
  }

  static Behavior<Step> create(Tasks tasks, Runnable onAnswer) {
    return Behaviors.setup(context -> {
      context.getSelf().tell(Step.ASK);
      return Behaviors.receiveMessage(step -> {
        switch (step) {
          case ASK ->
              context.pipeToSelf(
                  tasks.list(new Tasks.Query(Optional.empty(), 1, Optional.empty())),
                  (listed, failure) -> failure == null ? Step.ANSWERED : Step.FAILED);
          case FAILED -> context.scheduleOnce(RETRY, context.getSelf(), Step.ASK);
          case ANSWERED -> onAnswer.run();
        }
        return step == Step.ANSWERED ? Behaviors.stopped() : Behaviors.same();
      });
    });
  }
}
