package dev.mesh.cli.node;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import dev.mesh.protocols.discovery.HostPort;
import dev.mesh.security.Exposure;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The address at which other peers reach this peer. If no address is configured, the peer uses the
 * seed that names this machine. If there is no such seed, the peer uses the local address from
 * which this machine reaches the seeds. So all peers of a mesh can start with the same
 * configuration file.
 *
 * @param hostname the name or address that other peers use
 * @param bind the address to listen on, if {@code hostname} resolves to a loopback address here
 */
record OwnAddress(String hostname, Optional<InetAddress> bind) {
  static final String HOSTNAME = "pekko.remote.artery.canonical.hostname";

  /**
   * The value of {@value #HOSTNAME} in {@code mesh-node.conf}, which {@link #completed} replaces.
   */
  static final String FROM_SEEDS = "<from-seeds>";

  /** Answers questions about this machine's network. */
  interface Network {
    Optional<InetAddress> resolve(String host);

    boolean isThisMachine(InetAddress address);

    /** Returns the local address that this machine uses to reach {@code address}. */
    Optional<InetAddress> sourceTo(InetAddress address);
  }

  /** Returns the configuration with brackets around an IPv6 address, which Pekko needs. */
  static Config withBrackets(Config config) {
    String host = config.getString(HOSTNAME);
    String spelt = HostPort.withBrackets(host);
    return spelt.equals(host)
        ? config
        : config.withValue(
            HOSTNAME,
            ConfigValueFactory.fromAnyRef(spelt).withOrigin(config.getValue(HOSTNAME).origin()));
  }

  /**
   * Returns the configuration of a node with its address filled in.
   *
   * @throws ConfigException if the seeds do not determine the address
   */
  static Config completed(Config config) {
    if (!config.getString(HOSTNAME).equals(FROM_SEEDS)) {
      return config;
    }
    OwnAddress own = of(config.getStringList("mesh.seeds"), new ThisMachine());
    Map<String, Object> values = new LinkedHashMap<>(Map.of(HOSTNAME, own.hostname()));
    own.bind()
        .ifPresent(bind -> values.put("pekko.remote.artery.bind.hostname", bind.getHostAddress()));
    return ConfigFactory.parseMap(values, Exposure.DERIVED_ADDRESS).withFallback(config);
  }

  static OwnAddress of(List<String> seeds, Network network) {
    Map<String, InetAddress> hosts = new LinkedHashMap<>();
    for (String seed : seeds) {
      String host = HostPort.parse(seed).orElseThrow().host();
      network.resolve(host).ifPresent(address -> hosts.put(host, address));
    }
    List<String> own =
        hosts.keySet().stream().filter(h -> network.isThisMachine(hosts.get(h))).toList();
    Optional<InetAddress> source =
        hosts.values().stream()
            .filter(address -> !network.isThisMachine(address))
            .flatMap(address -> network.sourceTo(address).stream())
            .findFirst();
    if (seeds.isEmpty()) {
      return new OwnAddress("127.0.0.1", Optional.empty());
    }
    if (own.isEmpty() && source.isPresent()) {
      return new OwnAddress(spell(source.get()), Optional.empty());
    }
    if (own.size() != 1) {
      throw unknown(
          own.isEmpty()
              ? "none of them can be reached"
              : own + " are all addresses of this machine");
    }
    String host = own.get(0);
    boolean loopback = hosts.get(host).isLoopbackAddress();
    boolean isLocalSpelling = host.equals("localhost") || host.matches("(127\\.|\\[).*");
    if (loopback && source.isPresent() && isLocalSpelling) {
      throw unknown("other machines cannot reach this one at " + host);
    }
    return new OwnAddress(host, source.filter(address -> loopback));
  }

  /** Returns the usual text of an address. For IPv6, that is the short form of RFC 5952. */
  private static String spell(InetAddress address) {
    return HostPort.withBrackets(NetUtil.toAddressString(address));
  }

  private static ConfigException unknown(String why) {
    return new ConfigException.Generic(
        ("the seeds do not determine this machine's address (%s); set the address at which other"
                + " peers reach it with --host or %s")
            .formatted(why, HOSTNAME));
  }

  static final class ThisMachine implements Network {
    private static final int ANY_PORT = 7600;

    @Override
    public Optional<InetAddress> resolve(String host) {
      try {
        return Optional.of(InetAddress.getByName(host));
      } catch (IOException e) {
        return Optional.empty();
      }
    }

    @Override
    public boolean isThisMachine(InetAddress address) {
      try {
        return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
      } catch (IOException e) {
        return false;
      }
    }

    /** Asks the routing table. Connecting a datagram socket sends no packet. */
    @Override
    public Optional<InetAddress> sourceTo(InetAddress address) {
      try (DatagramSocket socket = new DatagramSocket()) {
        socket.connect(new InetSocketAddress(address, ANY_PORT));
        return Optional.of(socket.getLocalAddress()).filter(source -> !source.isAnyLocalAddress());
      } catch (IOException | java.io.UncheckedIOException e) {
        return Optional.empty();
      }
    }
  }
}
