package dev.mesh.cli.node;

import com.typesafe.config.Config;
import dev.mesh.failures.Failures;
import java.net.BindException;

/** Thrown if a node cannot start or continue. The message names the value and the remedy. */
public final class NodeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public NodeException(String message, Throwable cause) {
    super(message, cause);
  }

  static NodeException cannotListen(String address, Throwable cause) {
    return new NodeException(
        ("this peer cannot listen on %s (%s); choose another port with --port or"
                + " pekko.remote.artery.canonical.port, or an address of this machine with --host"
                + " or pekko.remote.artery.canonical.hostname")
            .formatted(address, Failures.describe(cause)),
        cause);
  }

  /** Explains why an actor system with this configuration has not started. */
  static NodeException systemFailed(Config config, RuntimeException failure) {
    Config own = config.getConfig("pekko.remote.artery.canonical");
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof BindException
          || cause.getClass().getSimpleName().startsWith("RemoteTransport")) {
        return cannotListen(own.getString("hostname") + ":" + own.getInt("port"), cause);
      }
    }
    return new NodeException(
        "the actor system failed to start: " + Failures.describe(failure), failure);
  }
}
