package dev.mesh.task.usercode;

/**
 * Interrupts one thread on behalf of the mesh, and counts how often. The count shows an interrupt
 * also after the thread's code has cleared its flag. Thread-safe.
 */
public final class Interrupter {
  private static final ThreadLocal<Interrupter> OWN = ThreadLocal.withInitial(Interrupter::new);

  private final Thread thread = Thread.currentThread();
  private long count;

  private Interrupter() {}

  /** Returns the same object for each call on one thread. */
  public static Interrupter ofThisThread() {
    return OWN.get();
  }

  public Thread thread() {
    return thread;
  }

  /** Returns whether an interrupt closes any socket on which the thread blocks. */
  public boolean closesSockets() {
    return thread.isVirtual();
  }

  public synchronized void interrupt() {
    count++;
    thread.interrupt();
  }

  public synchronized long count() {
    return count;
  }
}
