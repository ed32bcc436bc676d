package dev.mesh.task.actor;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BatchingActorTest {
  private final ActorTestKit kit = ActorTestKit.create();
  private final TestProbe<String> events = kit.createTestProbe();

  /** An actor that always has work, and throws in one part of its turns. */
  private final class Failing extends BatchingActor {
    private final String brokenPart;

    Failing(ActorContext<TaskMessage> context, String brokenPart) {
      super(context);
      this.brokenPart = brokenPart;
    }

    private void run(String part) {
      if (part.equals(brokenPart)) {
        throw new IllegalStateException(part);
      }
    }

    @Override
    protected void handle(TaskMessage message) {
      run("handle");
    }

    @Override
    protected void flush() {
      run("flush");
    }

    @Override
    protected void tick() {
      run("tick");
    }

    @Override
    protected boolean isIdle() {
      return false;
    }

    @Override
    protected void onFailure(RuntimeException failure) {
      events.ref().tell("failed in " + failure.getMessage());
    }

    @Override
    protected void onEnd() {
      events.ref().tell("ended");
    }
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  /** The auction finds a damaged row in the failure, and needs its desk's log to report it. */
  @ParameterizedTest
  @ValueSource(strings = {"handle", "flush", "tick"})
  void anActorLearnsOfItsFailureBeforeItEnds(String part) {
    kit.spawn(Behaviors.<TaskMessage>setup(it -> new Failing(it, part)), TasksActor.LOOP)
        .tell(TaskMessage.Tidy.NOW);

    assertEquals(List.of("failed in " + part, "ended"), events.receiveSeveralMessages(2, SOON));
  }
}
