package dev.mesh.task;

/** The kind of thread on which a worker runs its handlers and their steps. */
public enum HandlerThreads {
  /** Threads of the operating system. The default. */
  PLATFORM,

  /** Virtual threads, for thousands of steps that block at once. */
  VIRTUAL;

  /** Returns true, because each JVM that runs the mesh has both kinds. */
  public boolean isAvailable() {
    return true;
  }
}
