package dev.mesh.security;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/**
 * Checks that a peer without TLS keys listens only on loopback addresses. The option {@code
 * --insecure} turns this check off.
 */
public final class Exposure {
  private static final String INSECURE = "mesh.security.insecure";

  private Exposure() {}

  /**
   * Checks the addresses of a peer before it opens a port.
   *
   * @throws ConfigException if other machines could use the peer without proving who they are
   */
  public static void check(Config config) {
    boolean hasKeys = !config.getString(PeerKeys.SETTING).isEmpty();
    boolean isInsecure = config.getBoolean(INSECURE);
    if (hasKeys && isInsecure) {
      throw new ConfigException.Generic(
          "--secure (%s) and --insecure (%s) exclude each other; choose one"
              .formatted(PeerKeys.SETTING, INSECURE));
    }
    if (hasKeys && !config.getStringList("mesh.tasks.exec.allow").isEmpty()) {
      LoggerFactory.getLogger(Exposure.class)
          .warn(
              "Tasks of kind exec run as this peer's user. If an allowed program can read files, every token with the role work can read this peer's keys");
    }
    if (!hasKeys && !isInsecure) {
      String bound = config.getString("pekko.remote.artery.bind.hostname");
      requireLoopback(
          bound.isEmpty() ? config.getString("pekko.remote.artery.canonical.hostname") : bound);
      requireLoopback(config.getString("mesh.http.host"));
      Optional.of(config.getString("mesh.replication.link-host"))
          .filter(host -> !host.isEmpty())
          .ifPresent(Exposure::requireLoopback);
    }
  }

  private static void requireLoopback(String host) {
    if (!isLoopback(host)) {
      throw new ConfigException.Generic(
          ("other machines could reach this peer at '%s'; run 'mesh keys init' and start it with --secure,"
                  + " or with --insecure if you trust everybody in the network")
              .formatted(host));
    }
  }

  /** Returns whether only this machine can reach a host. Returns false for an unknown host. */
  public static boolean isLoopback(String host) {
    try {
      return InetAddress.getByName(host).isLoopbackAddress();
    } catch (UnknownHostException e) {
      return false;
    }
  }
}
