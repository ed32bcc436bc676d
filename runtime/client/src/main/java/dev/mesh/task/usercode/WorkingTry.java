package dev.mesh.task.usercode;

/** The try of a step, for the other threads that do its work. Thread-safe. */
public interface WorkingTry {
  /** A part of the work. */
  interface Part {
    Object call() throws Throwable;
  }

  /** Does a part on this thread, which an interrupt of the try then reaches, too. */
  Object include(Part part) throws Throwable;

  /** Returns whether the try was told to stop. */
  boolean isInterrupted();
}
