package dev.mesh.node;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.Scheduler;
import org.apache.pekko.actor.SchedulerException;
import org.apache.pekko.dispatch.ExecutionContexts;
import org.apache.pekko.event.NoLogging;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import scala.concurrent.ExecutionContext;

class TicklessSchedulerTest {
  private static final ExecutionContext HERE = ExecutionContexts.fromExecutor(Runnable::run);
  private static final Duration SHORT = Duration.ofMillis(5);
  private static final Duration LONG = Duration.ofHours(1);

  private final TicklessScheduler scheduler =
      new TicklessScheduler(ConfigFactory.empty(), NoLogging.getInstance(), Thread::new);
  private final AtomicInteger runs = new AtomicInteger();

  @AfterEach
  void close() {
    scheduler.close();
  }

  @Test
  void runsASingleTaskOnce() {
    Cancellable timer = scheduler.scheduleOnce(SHORT, runs::incrementAndGet, HERE);
    await().until(() -> runs.get() == 1);
    assertFalse(timer.cancel());
  }

  @Test
  void cancelsATimerOnce() {
    Cancellable timer = scheduler.scheduleOnce(LONG, runs::incrementAndGet, HERE);
    assertTrue(timer.cancel());
    assertTrue(timer.isCancelled());
    assertFalse(timer.cancel());
  }

  @Test
  void repeatsATaskUntilItIsCancelled() {
    Cancellable timer =
        scheduler.scheduleWithFixedDelay(Duration.ZERO, SHORT, runs::incrementAndGet, HERE);
    await().until(() -> runs.get() > 2);
    assertTrue(timer.cancel());
    assertFalse(timer.cancel());
    int before = runs.get();
    await().during(Duration.ofMillis(50)).until(() -> runs.get() <= before + 1);
  }

  @Test
  void stopsRepeatingWhenTheActorHasStopped() {
    Runnable tell =
        () -> {
          runs.incrementAndGet();
          throw new SchedulerException("terminated");
        };
    Cancellable timer = scheduler.scheduleAtFixedRate(SHORT, SHORT, tell, HERE);
    await().until(timer::isCancelled);
    assertEquals(1, runs.get());
  }

  @Test
  void runsShutdownTasksWhenItCloses() {
    Scheduler.TaskRunOnClose shutdown = runs::incrementAndGet;
    scheduler.scheduleOnce(LONG, shutdown, HERE);
    scheduler.scheduleOnce(LONG, runs::incrementAndGet, HERE);
    scheduler.close();
    assertEquals(1, runs.get());
    assertThrows(
        IllegalStateException.class,
        () -> scheduler.scheduleOnce(LONG, runs::incrementAndGet, HERE));
  }

  @Test
  void alignsRepeatedTimers() {
    long second = TimeUnit.SECONDS.toNanos(1);
    long now = 7 * second + 3;
    assertEquals(8 * second, now + TicklessScheduler.nextDelayNanos(now, second));
    assertEquals(8 * second, now + TicklessScheduler.nextDelayNanos(now, 4 * second));
    assertEquals(3600 * second, TicklessScheduler.nextDelayNanos(now, 3600 * second));
  }
}
