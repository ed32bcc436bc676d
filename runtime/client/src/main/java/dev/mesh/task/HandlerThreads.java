package dev.mesh.task;

/** The kind of thread on which a worker runs its handlers and their steps. */
public enum HandlerThreads {
  /** Threads of the operating system. The default. */
  PLATFORM,

  /** Virtual threads, for thousands of steps that block at once. They need JDK 21 or later. */
  VIRTUAL;

  private static final int FIRST_JDK_WITH_VIRTUAL = 21;

  /** Returns whether this JVM has such threads. */
  public boolean isAvailable() {
    return this == PLATFORM || Runtime.version().feature() >= FIRST_JDK_WITH_VIRTUAL;
  }
}
