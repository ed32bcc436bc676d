package dev.mesh.task.service;

import dev.mesh.task.HandlerThreads;
import dev.mesh.task.usercode.WorkerThreads;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads of a peer's handlers: one for each slot, and spare threads for two cases.
 *
 * <ul>
 *   <li>A thread <i>hangs</i> if it still works for a run {@value #GRACE_MILLIS} ms after that run
 *       was stopped or has ended. A hung handler loses its slot.
 *   <li>If the handlers in all slots wait for other tasks, they <i>lend</i> their slots, because
 *       those tasks may need them. Such a handler runs to its end without a slot. So does one that
 *       has waited for a large value.
 * </ul>
 *
 * <p>Each thread beyond the spare ones costs a slot. If no slot can be lent, {@link Deadlock} takes
 * over. Ordinary runs pass only through {@link #execute}; {@link #tick} finds the others.
 * Thread-safe.
 */
public final class Slots {
  private static final Logger LOG = LoggerFactory.getLogger(Slots.class);
  private static final long GRACE_MILLIS = 2_000;

  private static final long IDLE_SECONDS = 60;

  private int slots;
  private final int spareThreads;
  private final HandlerThreads threadKind;
  private final Deadlock deadlock;
  private final ThreadPoolExecutor threads;
  private final ExecutorService stepThreads;

  /** No monitor, because its holder waits for the lock of the pool: see {@link WorkerThreads}. */
  private final Lock lock = new ReentrantLock();

  /** The runs whose threads should end, and the ends of their grace periods. */
  private final Map<Execution, Long> ending = new LinkedHashMap<>();

  private final Set<Execution> hung = new LinkedHashSet<>();
  private final Set<Execution> lenders = new HashSet<>();
  private SlotUse use;

  public Slots(int slots, int spareThreads, HandlerThreads threadKind, Deadlock deadlock) {
    this.slots = slots;
    this.spareThreads = spareThreads;
    this.threadKind = threadKind;
    this.deadlock = deadlock;
    this.stepThreads = newThreads().newExecutor();
    this.use = SlotUse.normal(slots);
    this.threads =
        new ThreadPoolExecutor(
            slots,
            slots,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            newThreads());
  }

  /** Returns further slots, for one kind. Their threads end when they have no work. */
  Slots forKind(int count) {
    Slots own = new Slots(count, spareThreads, threadKind, deadlock.forOtherSlots());
    own.threads.allowCoreThreadTimeOut(true);
    return own;
  }

  /** Returns the state of these slots, after changing their number. */
  SlotUse useWith(int count) {
    lock.lock();
    try {
      if (count != slots) {
        slots = count;
        resize();
      }
      return use;
    } finally {
      lock.unlock();
    }
  }

  private WorkerThreads newThreads() {
    return new WorkerThreads(threadKind, () -> "mesh-task");
  }

  /** Queues a run for a slot. */
  void execute(Execution run) {
    threads.execute(run);
  }

  /** Runs a parallel step or a kept run. Each run and each kind bounds the number of its own. */
  void executeStep(Runnable work) {
    stepThreads.execute(work);
  }

  /** Notes that the threads of a run were interrupted. The next tick begins their grace period. */
  void expectEnd(Execution run) {
    lock.lock();
    try {
      if (!hung.contains(run)) {
        ending.putIfAbsent(run, Long.MAX_VALUE);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Keeps the thread of a handler without a slot from taking the next run. */
  void retire() {
    lock.lock();
    try {
      resize();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Finds the runs that hang or wait.
   *
   * @param open the runs that wait for a slot or have not ended
   * @param nowMillis of a monotonic clock
   */
  SlotUse tick(Collection<Execution> open, long nowMillis) {
    lock.lock();
    try {
      ending.replaceAll((run, end) -> Math.min(end, nowMillis + GRACE_MILLIS));
      ending.entrySet().removeIf(it -> settle(it.getKey(), nowMillis >= it.getValue()));
      resize();
      List<Execution> inSlots =
          open.stream().filter(it -> it.isInHandler() && !lenders.contains(it)).toList();
      boolean isBlocked =
          inSlots.size() >= usableSlots(use.hung().size())
              && inSlots.stream().allMatch(it -> it.awaitedTask().isPresent());
      int spare = spareThreads - use.hung().size() - lenders.size();
      List<Execution> stuck = new ArrayList<>();
      if (isBlocked && spare > 0) {
        inSlots.stream().limit(spare).forEach(this::lend);
      } else if (isBlocked) {
        stuck.addAll(inSlots);
        stuck.addAll(lenders);
      }
      deadlock.watch(stuck, nowMillis);
      resize();
      return use;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Frees the slot of a run with a large value for small tasks. Runs that have room go on working,
   * so only as many of them as there are slots may lend. A run that stores its result works no
   * more.
   */
  void lendForValue(Execution run, boolean waitsForRoom) {
    lock.lock();
    try {
      boolean hasSpare = use.hung().size() + lenders.size() < spareThreads;
      long working = lenders.stream().filter(it -> !it.hasResult()).count();
      if (hasSpare && (waitsForRoom || run.hasResult() || working < slots) && !hung.contains(run)) {
        lend(run);
        resize();
      }
    } finally {
      lock.unlock();
    }
  }

  private void lend(Execution run) {
    run.loseSlot();
    lenders.add(run);
  }

  /** Returns whether a run that should end has done so, or counts as hung from now on. */
  private boolean settle(Execution run, boolean isLate) {
    if (!isLate || !run.abandon()) {
      return run.isReported() && run.threads().isEmpty();
    }
    lenders.remove(run);
    hung.add(run);
    for (Thread thread : run.threads()) {
      LOG.warn(
          "A thread of task '{}' has ignored its interrupt for {} ms, and goes on without a slot."
              + " Give this call a time-out:{}",
          run.id(),
          GRACE_MILLIS,
          Execution.stackOf(thread).stream().map("\n\tat "::concat).collect(Collectors.joining()));
    }
    return true;
  }

  private int usableSlots(int hungThreads) {
    return Math.max(0, slots - Math.max(0, hungThreads + lenders.size() - spareThreads));
  }

  /** Forgets the threads that have ended, and adapts the pool to the others. */
  private void resize() {
    lenders.removeIf(it -> !it.isInHandler());
    hung.removeIf(it -> it.threads().isEmpty());
    List<String> hungTasks =
        hung.stream().flatMap(run -> run.threads().stream().map(any -> run.id())).toList();
    int usable = usableSlots(hungTasks.size());
    int hungInPool = (int) hung.stream().filter(Execution::isInHandler).count();
    int size = Math.max(1, usable + lenders.size() + hungInPool);
    if (size > threads.getMaximumPoolSize()) {
      threads.setMaximumPoolSize(size);
      threads.setCorePoolSize(size);
    } else if (size < threads.getMaximumPoolSize()) {
      threads.setCorePoolSize(size);
      threads.setMaximumPoolSize(size);
    }
    use = new SlotUse(slots, deadlock.isSuspected() ? 0 : usable, lenders.size(), hungTasks);
  }

  /** Returns whether {@link #tick} has nothing to do unless a run is open. */
  boolean isIdle() {
    lock.lock();
    try {
      return ending.isEmpty() && hung.isEmpty() && lenders.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  void close() {
    threads.shutdown();
    stepThreads.shutdown();
  }
}
