package dev.mesh.cli;

import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.node.MeshNode;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the process of a running peer with the right exit code: 0 after a signal, and 1 after a
 * fault, so that a supervisor such as systemd starts the peer again.
 */
final class PeerExit {
  private static final Logger LOG = LoggerFactory.getLogger(PeerExit.class);

  private PeerExit() {}

  static void install(MeshNode node) {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> onShutdown(node), "mesh-stop"));
    SecondSignal.install(node::endGracePeriod);
    Thread.setDefaultUncaughtExceptionHandler(PeerExit::onUncaught);
  }

  /** Halts the JVM, because the exit code would otherwise be that of the signal. */
  private static void onShutdown(MeshNode node) {
    CompletableFuture<Void> ended = node.ended().toCompletableFuture();
    if (ended.isDone()) {
      return; // the command has its exit code
    }
    if (isExitCalled()) {
      LOG.error("This peer is stopping because of a fatal error, or a call of System.exit");
      Runtime.getRuntime().halt(ExitCode.FAILED);
    }
    node.closeBeforeExit();
    Runtime.getRuntime().halt(ended.isCompletedExceptionally() ? ExitCode.FAILED : ExitCode.DONE);
  }

  /**
   * Returns whether code has begun the shutdown, as Pekko does after a fatal error. A signal does
   * not pass through {@link Runtime#exit}, and the JDK has no other way to tell the two apart.
   */
  private static boolean isExitCalled() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(frame ->
            frame.getClassName().equals(Runtime.class.getName())
                && frame.getMethodName().equals("exit"));
  }

  /** Halts if the JVM is broken, for example out of memory. Any other failure ends its thread. */
  private static void onUncaught(Thread thread, Throwable failure) {
    try {
      LOG.error("The thread {} has failed", thread.getName(), failure);
    } finally {
      if (failure instanceof VirtualMachineError && !(failure instanceof StackOverflowError)) {
        Runtime.getRuntime().halt(ExitCode.FAILED);
      }
    }
  }
}
