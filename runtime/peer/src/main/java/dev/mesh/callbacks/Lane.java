package dev.mesh.callbacks;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A queue of the application's code, which may block. The work starts in its order, on a bounded
 * number of threads. The lane's owner bounds the queue. Thread-safe.
 *
 * <p>Only one thread is woken at a time, and that thread wakes the next one before it begins its
 * work. So a burst of short callbacks costs few wake-ups, and no callback waits for a blocked one
 * while the lane has room.
 */
public final class Lane implements Executor {
  private static final Logger LOG = LoggerFactory.getLogger(Lane.class);
  private static final AtomicInteger THREAD_NUMBERS = new AtomicInteger();

  /** The threads of all lanes. An idle thread ends after a minute. */
  private static final Executor POOL = Executors.newCachedThreadPool(Lane::newThread);

  private final int maxThreads;
  private final Executor pool;
  private final Deque<Runnable> waiting = new ArrayDeque<>();
  private int threads;
  private boolean isWaking;

  public Lane(int maxThreads) {
    this(maxThreads, POOL);
  }

  Lane(int maxThreads, Executor pool) {
    this.maxThreads = maxThreads;
    this.pool = pool;
  }

  /** Returns a lane for one listener, which gets its calls one after the other. */
  public static Lane serial() {
    return new Lane(1);
  }

  private static Thread newThread(Runnable work) {
    String name = "mesh-callback-" + THREAD_NUMBERS.incrementAndGet();
    Thread thread = new Thread(null, work, name, 0, false);
    thread.setDaemon(true);
    thread.setContextClassLoader(Lane.class.getClassLoader());
    return thread;
  }

  @Override
  public void execute(Runnable work) {
    synchronized (this) {
      waiting.add(work);
    }
    wakeThread();
  }

  synchronized int backlog() {
    return waiting.size();
  }

  /** Returns whether some work may have to wait until other work has ended. */
  synchronized boolean isFull() {
    return threads + waiting.size() > maxThreads;
  }

  /**
   * Runs short code that adds work to this lane, on the thread that then begins with that work.
   * Returns false instead if the lane cannot wake a thread now.
   */
  boolean tryRunFirst(Runnable producer) {
    return reserveThread()
        && start(() -> {
          try {
            producer.run();
          } finally {
            drain();
          }
        });
  }

  private void wakeThread() {
    synchronized (this) {
      if (waiting.isEmpty() || !reserveThread()) {
        return;
      }
    }
    start(this::drain);
  }

  private synchronized boolean reserveThread() {
    if (isWaking || threads == maxThreads) {
      return false;
    }
    isWaking = true;
    threads++;
    return true;
  }

  private boolean start(Runnable reserved) {
    try {
      pool.execute(reserved);
      return true;
    } catch (OutOfMemoryError noThread) {
      synchronized (this) {
        isWaking = false;
        threads--;
      }
      LOG.error("Callbacks wait for a thread; raise the process's limit of threads", noThread);
      return false;
    }
  }

  private void drain() {
    synchronized (this) {
      isWaking = false;
    }
    for (Runnable work = next(); work != null; work = next()) {
      wakeThread();
      try {
        RunningCallback.run(work);
      } catch (Throwable failure) {
        LOG.error("A callback of the application has failed", failure);
      }
      Thread.interrupted(); // an interrupt must not hit the next callback
    }
  }

  private synchronized Runnable next() {
    if (waiting.isEmpty()) {
      threads--;
    }
    return waiting.poll();
  }
}
