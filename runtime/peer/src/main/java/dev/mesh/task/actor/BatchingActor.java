package dev.mesh.task.actor;

import dev.mesh.groups.link.EventLoop;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * An actor on the event loop that works in turns. Its core first takes all messages that wait in
 * the mailbox. Then one {@link #flush} sends what they have caused, so that many tasks share
 * messages and log entries. The actor gets a {@link #tick} every 100 ms, but only while it has
 * work.
 */
abstract class BatchingActor extends AbstractBehavior<TaskMessage> {
  static final long TICK_MILLIS = 100;

  private enum Turn implements TaskMessage {
    FLUSH,
    TICK
  }

  protected final ActorRef<TaskMessage> self;
  private final EventLoop loop = EventLoop.current();
  private boolean flushScheduled;
  private boolean tickScheduled;
  private boolean stopped;

  BatchingActor(ActorContext<TaskMessage> context) {
    super(context);
    this.self = context.getSelf();
  }

  /** Passes a message to the core. */
  protected abstract void handle(TaskMessage message);

  /** Carries out the effects of the messages since the last flush. */
  protected abstract void flush();

  /** Runs the timers of the core. */
  protected abstract void tick();

  /** Returns whether {@link #tick} has nothing to do. */
  protected abstract boolean isIdle();

  /** Called with the exception that ends a turn, before {@link #onEnd}. */
  protected void onFailure(RuntimeException failure) {}

  /** Called when the actor stops or has failed. */
  protected void onEnd() {}

  @Override
  public final Receive<TaskMessage> createReceive() {
    return newReceiveBuilder()
        .onAnyMessage(this::onMessage)
        .onSignal(PreRestart.class, signal -> end())
        .onSignal(PostStop.class, signal -> end())
        .build();
  }

  private Behavior<TaskMessage> onMessage(TaskMessage message) {
    try {
      takeTurn(message);
      return this;
    } catch (RuntimeException e) {
      onFailure(e);
      throw e;
    }
  }

  private void takeTurn(TaskMessage message) {
    if (message == Turn.FLUSH) {
      flushScheduled = false;
      try {
        flush();
      } finally {
        scheduleTick();
      }
    } else if (message == Turn.TICK) {
      tickScheduled = false;
      scheduleFlush();
      tick();
    } else {
      scheduleFlush();
      handle(message);
    }
  }

  /** Queues a flush behind everything that waits in the mailbox. Called on the event loop. */
  protected final void scheduleFlush() {
    if (!flushScheduled) {
      flushScheduled = true;
      self.tell(Turn.FLUSH);
    }
  }

  private void scheduleTick() {
    if (!tickScheduled && !isIdle()) {
      tickScheduled = true;
      loop.schedule(this::sendTick, TimeUnit.MILLISECONDS.toNanos(TICK_MILLIS));
    }
  }

  private void sendTick() {
    if (!stopped) {
      self.tell(Turn.TICK);
    }
  }

  private Behavior<TaskMessage> end() {
    stopped = true;
    onEnd();
    return this;
  }
}
