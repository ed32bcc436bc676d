package dev.mesh.security;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import java.util.Map;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.apiguardian.api.API;
import scala.Option;

/**
 * TLS between peers, for Pekko's remoting and the links between replicas. Both ends must present a
 * certificate signed by the mesh's CA. The handshake verifies the certificates, so TLS sessions
 * need no further check.
 */
@API(status = API.Status.STABLE)
public final class MutualTls implements SSLEngineProvider {
  private static final Map<String, String> PEKKO_SETTINGS =
      Map.of(
          "pekko.remote.artery.transport",
          "tls-tcp",
          "pekko.remote.artery.ssl.ssl-engine-provider",
          MutualTls.class.getName());

  private final PeerKeys keys;

  /** Called by Pekko. */
  public MutualTls(ActorSystem system) {
    keys =
        PeerKeys.of(system.settings().config())
            .orElseThrow(() ->
                new ConfigException.Generic(
                    PeerKeys.SETTING + " is empty; name a file from 'mesh keys issue'"));
  }

  /** Adds the settings that make Pekko use this class, if {@code config} names a key file. */
  public static Config applyTo(Config config) {
    return hasKeys(config) ? ConfigFactory.parseMap(PEKKO_SETTINGS).withFallback(config) : config;
  }

  /**
   * Throws if {@code config} names a key file but does not make Pekko use it. Such a peer would
   * only seem to be secure.
   */
  public static void check(Config config) {
    PEKKO_SETTINGS.forEach((key, value) -> {
      if (hasKeys(config) && !config.getString(key).equals(value)) {
        throw new ConfigException.Generic(
            "%s is set, but Pekko does not use the keys; set %s = %s"
                .formatted(PeerKeys.SETTING, key, value));
      }
    });
  }

  private static boolean hasKeys(Config config) {
    return !config.getString(PeerKeys.SETTING).isEmpty();
  }

  @Override
  public SSLEngine createServerSSLEngine(String host, int port) {
    SSLEngine engine = keys.newServerEngine();
    engine.setNeedClientAuth(true);
    return engine;
  }

  @Override
  public SSLEngine createClientSSLEngine(String host, int port) {
    return keys.newClientEngine();
  }

  @Override
  public Option<Throwable> verifyClientSession(String host, SSLSession session) {
    return Option.empty();
  }

  @Override
  public Option<Throwable> verifyServerSession(String host, SSLSession session) {
    return Option.empty();
  }
}
