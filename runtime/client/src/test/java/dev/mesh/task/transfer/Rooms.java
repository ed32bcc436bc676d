package dev.mesh.task.transfer;

import dev.mesh.protocols.tasks.data.LargeValue;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** An account with room for two of the largest values, whose clock and heap a test sets. */
final class Rooms {
  static final int LARGEST = LargeValue.MAX_BYTES;

  final AtomicLong clock = new AtomicLong();
  final AtomicBoolean isMostlyFree = new AtomicBoolean();
  final HeapAccount account = new HeapAccount(2L * LARGEST, this::readClock, isMostlyFree::get);
  final StartWindow window = new StartWindow(account, 2, 1_000);

  /** The time that each look at the clock takes. */
  volatile long tickMillis;

  private final AtomicInteger values = new AtomicInteger();

  /** A run, with its worker. */
  final class Run implements RunRoom.Host {
    final List<String> notes = new CopyOnWriteArrayList<>();
    final RunRoom room;
    volatile boolean awaitsTask;

    Run(StartWindow window) {
      room = new RunRoom(window, this);
    }

    /** Takes room for a value that no run has read before. */
    void read(int bytes) throws InterruptedException {
      room.take(
          LargeValue.named("%064x-%d".formatted(values.incrementAndGet(), bytes)).orElseThrow());
    }

    @Override
    public boolean awaitsTask() {
      return awaitsTask;
    }

    @Override
    public void progress(String note) {
      notes.add(note);
    }
  }

  interface Work {
    void run() throws Exception;
  }

  /** Work on a thread of its own. */
  record Started(Thread thread, FutureTask<Boolean> end) {
    /** Returns whether the work waits for room, once it does so or has ended. */
    boolean waits() {
      await(() -> end.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
      return !end.isDone();
    }

    void join() throws Exception {
      end.get();
    }
  }

  private long readClock() {
    return clock.addAndGet(tickMillis);
  }

  Run run() {
    return new Run(window);
  }

  /** Returns a run that has read so many of the largest values. */
  Run holding(int count) throws InterruptedException {
    Run run = run();
    for (int i = 0; i < count; i++) {
      run.read(LARGEST);
    }
    return run;
  }

  static Started start(Work work) {
    FutureTask<Boolean> end =
        new FutureTask<>(() -> {
          work.run();
          return true;
        });
    Thread thread = new Thread(end);
    thread.setDaemon(true);
    thread.start();
    return new Started(thread, end);
  }

  static void await(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      if (Thread.interrupted()) {
        throw new AssertionError("the condition has not come true");
      }
      LockSupport.parkNanos(100_000);
    }
  }
}
