package dev.mesh.groups.link;

import dev.mesh.libraries.NettyLoops;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;

/**
 * A single-threaded executor that also serves sockets. Tasks on it must not block, except for
 * writes to this peer's own disk.
 */
public final class EventLoop extends AbstractExecutorService {
  /** The dispatcher whose actors run on a loop. */
  public static final String DISPATCHER = "mesh.replication.loop";

  private static final ThreadLocal<EventLoop> CURRENT = new ThreadLocal<>();

  /** The time that sockets may take to close. */
  private static final long CLOSE_SECONDS = 2;

  private final EventLoopGroup group;
  private final Thread.UncaughtExceptionHandler onError;
  private volatile long threadId;

  /**
   * @param onError gets an {@link Error} from a task. Netty would only log the error, and an actor
   *     would continue after half a step
   */
  EventLoop(String threadName, Thread.UncaughtExceptionHandler onError) {
    this.onError = onError;
    group = NettyLoops.create(1, new DefaultThreadFactory(threadName, true, Thread.MAX_PRIORITY));
    group.execute(() -> {
      CURRENT.set(this);
      threadId = Thread.currentThread().threadId();
    });
  }

  /**
   * Returns the loop of an actor system's replicas; the first call starts it. Fails with {@link
   * IllegalStateException} if {@value #DISPATCHER} is configured with another executor.
   */
  public static CompletableFuture<EventLoop> of(ActorSystem<?> system) {
    Executor dispatcher = system.dispatchers().lookup(DispatcherSelector.fromConfig(DISPATCHER));
    return CompletableFuture.supplyAsync(EventLoop::current, dispatcher);
  }

  /**
   * Returns the loop of the current thread.
   *
   * @throws IllegalStateException if the current thread is not an event loop
   */
  public static EventLoop current() {
    return Optional.ofNullable(CURRENT.get())
        .orElseThrow(() ->
            new IllegalStateException(
                "the dispatcher %s has another executor than in reference.conf: remove yours"
                    .formatted(DISPATCHER)));
  }

  /**
   * Returns the processor time that the loop has used, in nanoseconds; 0 if the JVM cannot tell.
   */
  public long processorNanos() {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    return threads.isThreadCpuTimeSupported() ? Math.max(0, threads.getThreadCpuTime(threadId)) : 0;
  }

  /** Returns the loop in the form that Netty's channels need. */
  public EventLoopGroup group() {
    return group;
  }

  @Override
  public void execute(Runnable task) {
    group.execute(() -> run(task));
  }

  /** Runs {@code task} on the loop after {@code delayNanos}, unless the loop ends before. */
  @SuppressWarnings("FutureReturnValueIgnored")
  public void schedule(Runnable task, long delayNanos) {
    group.schedule(() -> run(task), delayNanos, TimeUnit.NANOSECONDS);
  }

  private void run(Runnable task) {
    try {
      task.run();
    } catch (Error e) {
      onError.uncaughtException(Thread.currentThread(), e);
    }
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // awaitTermination waits for the end
  public void shutdown() {
    group.shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS);
  }

  /** Does the same as {@link #shutdown}: waiting tasks still run, so none is returned. */
  @Override
  public List<Runnable> shutdownNow() {
    shutdown();
    return List.of();
  }

  @Override
  public boolean isShutdown() {
    return group.isShuttingDown();
  }

  @Override
  public boolean isTerminated() {
    return group.isTerminated();
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
    return group.awaitTermination(timeout, unit);
  }
}
