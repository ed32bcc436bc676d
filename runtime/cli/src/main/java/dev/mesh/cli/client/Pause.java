package dev.mesh.cli.client;

/** Lets a command wait. */
public final class Pause {
  private Pause() {}

  /** Sleeps for {@code millis}; ends the command if the thread is interrupted. */
  public static void millis(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      throw interrupted();
    }
  }

  /** Restores the thread's interrupt flag, and returns the exception that ends the command. */
  public static CliException interrupted() {
    Thread.currentThread().interrupt();
    return new CliException(ExitCode.FAILED, "interrupted");
  }
}
