package dev.mesh.security;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import dev.mesh.persistence.OldSettings;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/**
 * Checks that a peer without TLS keys listens only on loopback addresses. The option {@code
 * --insecure} turns this check off. A configuration with the deprecated {@link SharedToken} follows
 * the rules that came with that setting.
 */
public final class Exposure {
  private static final String INSECURE = "mesh.security.insecure";

  private static final String HTTP_HOST = "mesh.http.host";
  private static final String HOSTNAME = "pekko.remote.artery.canonical.hostname";

  /** The origin of an address that the operator has not named. */
  public static final String DERIVED_ADDRESS = "the address derived from the seeds";

  private Exposure() {}

  /**
   * Checks the addresses of a peer before it opens a port.
   *
   * @throws ConfigException if other machines could use the peer without proving who they are
   */
  public static void check(Config config) {
    if (isLocalOnly(config)) {
      String bound = config.getString("pekko.remote.artery.bind.hostname");
      checkPeerAddress(config, bound.isEmpty() ? config.getString(HOSTNAME) : bound);
      if (SharedToken.of(config).isEmpty()) {
        requireLoopback(config.getString(HTTP_HOST));
      }
      Optional.of(config.getString("mesh.replication.link-host"))
          .filter(host -> !host.isEmpty())
          .ifPresent(Exposure::requireLoopback);
    }
  }

  /**
   * Checks the HTTP address of an embedded peer. The application decides where Pekko listens.
   *
   * @throws ConfigException if other machines could use the server without proving who they are
   */
  public static void checkEmbeddedServer(Config config) {
    String host = config.getString(HTTP_HOST);
    if (isLocalOnly(config) && SharedToken.of(config).isEmpty() && !isLoopback(host)) {
      throw new ConfigException.Generic(
          "%s is '%s', where other machines could reach this peer; set %s to a file from 'mesh keys', or %s = on if you trust everybody in the network"
              .formatted(HTTP_HOST, host, PeerKeys.SETTING, INSECURE));
    }
  }

  /** Checks that the security settings fit together, and returns whether they demand loopback. */
  private static boolean isLocalOnly(Config config) {
    boolean hasKeys = !config.getString(PeerKeys.SETTING).isEmpty();
    boolean isInsecure = config.getBoolean(INSECURE);
    SharedToken.of(config); // refuses the token together with keys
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
    return !hasKeys && !isInsecure;
  }

  /**
   * Files with the key of the {@link SharedToken} were written when peers always trusted their
   * network. So an address that such a file names counts as the operator's consent.
   */
  private static void checkPeerAddress(Config config, String host) {
    boolean hasConsent =
        config.hasPath(SharedToken.SETTING)
            && !OldSettings.isSetByUser(config, INSECURE)
            && !config.getValue(HOSTNAME).origin().description().equals(DERIVED_ADDRESS);
    if (!hasConsent) {
      requireLoopback(host);
    } else if (!isLoopback(host)) {
      LoggerFactory.getLogger(Exposure.class)
          .warn(
              "Everybody who reaches this peer at '{}' can act as a peer, because {} protects only HTTP; run 'mesh keys init' and start the peer with --secure",
              host,
              SharedToken.SETTING);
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
