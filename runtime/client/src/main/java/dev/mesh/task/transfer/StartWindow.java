package dev.mesh.task.transfer;

import dev.mesh.protocols.tasks.data.LargeValue;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Paces the handlers and steps of one kind, like the congestion window of TCP. The {@link
 * HeapAccount} sees a value only when code has made it, which is too late if all handlers have
 * begun together. A kind has two windows, see {@link KindWindows}. Thread-safe.
 *
 * <ul>
 *   <li>The window of a new kind is narrow. It opens with the first run that makes no large value.
 *   <li>A large value narrows the window to as many such values as the account has room for. From
 *       then on, work also waits while values without an upload fill the account.
 *   <li>The window widens with each run without a large value, and with each second in which work
 *       waits and no value is stored. So work that waits for other work cannot deadlock.
 *   <li>In any window, only a few threads at a time compute in their first {@value #YOUNG_MILLIS}
 *       ms. They are at least as many as the processors, so this costs no throughput.
 * </ul>
 */
public final class StartWindow {
  private static final int OPEN = 1 << 20;
  private static final long WIDEN_MILLIS = 1_000;
  private static final long YOUNG_MILLIS = 250;

  /** The pause of the first waiter, which must notice that a thread has blocked. */
  private static final long FIRST_LOOK_MILLIS = 1;

  private static final long LOOK_MILLIS = 100;

  /** A runtime that jlink has made may lack the module. */
  private static final boolean HAS_THREAD_INFO =
      ModuleLayer.boot().findModule("java.management").isPresent();

  /** The place of one handler or step in the window. */
  static final class Place {
    private final Thread waiter = Thread.currentThread();
    private volatile Optional<Thread> worker = Optional.empty();
    private long startMillis;

    /** Says that the work begins, on this thread. */
    void begin() {
      worker = Optional.of(Thread.currentThread());
    }
  }

  final HeapAccount account;
  private final int firstWidth;
  private final int maxYoung;
  private final Deque<Place> line = new ArrayDeque<>();
  private final List<Place> young = new ArrayList<>();
  private int width;
  private int running;
  private int uploads;
  private int slowSecondsLeft;
  private long changeMillis;
  private volatile boolean isNarrowed;

  /**
   * @param slowSeconds the time after which a new kind's window opens, even if no run has ended
   */
  StartWindow(HeapAccount account, int slowSeconds, int processors) {
    this.account = account;
    this.slowSecondsLeft = slowSeconds;
    this.firstWidth = (int) Math.min(OPEN, 1 + account.capacity / LargeValue.MAX_BYTES);
    this.maxYoung = Math.max(firstWidth, processors);
    this.width = firstWidth;
  }

  /** Returns whether large values are the reason for waits. */
  boolean isNarrowed() {
    return isNarrowed;
  }

  /**
   * Waits for a place, which the caller must {@link #leave}.
   *
   * @param hasBegun whether the work belongs to a run that has begun, and so goes first
   * @param look is called during the wait, and may end it with an exception
   */
  Place enter(boolean hasBegun, Runnable look) throws InterruptedException {
    Place place = new Place();
    if (admitOrQueue(place, hasBegun)) {
      return place;
    }
    try {
      for (long millis = admitOrPause(place); millis > 0; millis = admitOrPause(place)) {
        look.run();
        LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(millis));
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
      }
      return place;
    } finally {
      leaveLine(place);
    }
  }

  private synchronized boolean admitOrQueue(Place place, boolean hasBegun) {
    if ((hasBegun || line.isEmpty()) && hasRoom() && hasProcessor()) {
      admit(place);
      return true;
    } else if (line.isEmpty()) {
      changeMillis = account.nowMillis.getAsLong();
    }
    if (hasBegun) {
      line.addFirst(place);
    } else {
      line.addLast(place);
    }
    return false;
  }

  /** Returns the time until the next try; 0 if the work may begin. */
  private synchronized long admitOrPause(Place place) {
    if (!place.equals(line.getFirst())) {
      // A waiter is woken when it is first. All others together look about once a millisecond.
      return Math.max(LOOK_MILLIS, line.size());
    }
    widenIfStalled();
    if (!hasRoom()) {
      return LOOK_MILLIS;
    } else if (!hasProcessor()) {
      return FIRST_LOOK_MILLIS;
    }
    admit(place);
    return 0;
  }

  private void widenIfStalled() {
    long now = account.nowMillis.getAsLong();
    if (uploads == 0 && running >= width && now - changeMillis >= WIDEN_MILLIS) {
      changeMillis = now;
      if (isNarrowed) {
        widen(Math.max(firstWidth, width / 2));
      } else {
        widen(--slowSecondsLeft > 0 ? firstWidth : OPEN);
      }
    }
  }

  private void widen(int places) {
    width = Math.min(OPEN, width + places);
    isNarrowed = isNarrowed && width < OPEN;
  }

  private boolean hasRoom() {
    return running == 0 || (running < width && !(isNarrowed && account.isFullOfUnstored()));
  }

  private boolean hasProcessor() {
    if (young.size() >= maxYoung) {
      long now = account.nowMillis.getAsLong();
      young.removeIf(it ->
          now - it.startMillis >= YOUNG_MILLIS
              || it.worker.filter(StartWindow::isBlocked).isPresent());
    }
    return young.size() < maxYoung;
  }

  /** A thread that reads a socket is runnable, but in native code. Virtual threads have no info. */
  private static boolean isBlocked(Thread thread) {
    if (thread.getState() != Thread.State.RUNNABLE || !HAS_THREAD_INFO) {
      return true;
    }
    ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.threadId());
    return info != null && info.isInNative();
  }

  private void admit(Place place) {
    running++;
    place.startMillis = account.nowMillis.getAsLong();
    young.add(place);
  }

  private synchronized void leaveLine(Place place) {
    line.remove(place);
    wakeFirst();
  }

  /** Gives a place to a handler that goes on after a step, without a wait. */
  synchronized Place resume() {
    running++;
    return new Place();
  }

  synchronized void leave(Place place) {
    running--;
    young.remove(place);
    wakeFirst();
  }

  private void wakeFirst() {
    if (!line.isEmpty()) {
      LockSupport.unpark(line.getFirst().waiter);
    }
  }

  /** Counts a large value that the kind's code has made, until {@link #recordStored}. */
  synchronized void recordMade(int bytes) {
    account.addUnstored(bytes);
    uploads++;
    width = (int) Math.min(isNarrowed ? width + 1 : OPEN, Math.max(1, account.capacity / bytes));
    isNarrowed = true;
  }

  synchronized void recordStored(int bytes) {
    account.removeUnstored(bytes);
    uploads--;
    changeMillis = account.nowMillis.getAsLong();
  }

  /** Widens the window for a run that has ended without a large value. */
  synchronized void recordSmallRun() {
    widen(isNarrowed ? Math.max(1, width / 8) : OPEN);
    wakeFirst();
  }
}
