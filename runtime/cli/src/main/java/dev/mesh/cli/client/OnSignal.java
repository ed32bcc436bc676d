package dev.mesh.cli.client;

/** Runs an action if a signal, such as Ctrl-C, ends this process before the object is closed. */
public final class OnSignal implements AutoCloseable {
  private final Thread hook;

  public OnSignal(Runnable action) {
    hook = new Thread(action, "mesh-on-signal");
    Runtime.getRuntime().addShutdownHook(hook);
  }

  /** Returns whether the JVM has begun to run its shutdown hooks. */
  public static boolean isProcessEnding() {
    try {
      Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
      return false;
    } catch (IllegalStateException e) {
      return true;
    }
  }

  @Override
  public void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is already shutting down, so the action runs anyway.
    }
  }
}
