package dev.mesh.cli.node;

import com.typesafe.config.Config;
import dev.mesh.groups.link.LinkTransport;
import dev.mesh.libraries.RepeatedWarnings;
import dev.mesh.protocols.discovery.HostPort;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays the start of a peer that is up before its name server or its routes, as after a boot. A
 * peer needs the names on which it listens, and one seed if it derives its address from the seeds.
 * All other names are looked up again at each attempt to connect.
 */
record NetworkWait(Config config, OwnAddress.Network network) {
  static final Duration TIMEOUT = Duration.ofMinutes(2);
  static final Duration PAUSE = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(NetworkWait.class);

  /**
   * Blocks until nothing is missing.
   *
   * @throws NodeException if something is still missing after {@code timeout}
   */
  void run(Duration timeout, Duration pause) {
    RepeatedWarnings warnings = new RepeatedWarnings();
    long startNanos = System.nanoTime();
    for (Optional<String> missing = findMissing(); missing.isPresent(); missing = findMissing()) {
      if (System.nanoTime() - startNanos >= timeout.toNanos()) {
        throw new NodeException(
            "after %d s, %s".formatted(timeout.toSeconds(), missing.get()), null);
      }
      warnings.log(LOG, "Waiting up to %d s: %s".formatted(timeout.toSeconds(), missing.get()));
      try {
        Thread.sleep(pause.toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new NodeException("the start was interrupted; " + missing.get(), e);
      }
    }
  }

  /** Returns what the peer still lacks, and the remedy. */
  private Optional<String> findMissing() {
    String bound = config.getString("pekko.remote.artery.bind.hostname");
    String own = config.getString(OwnAddress.HOSTNAME);
    List<String> seeds = config.getStringList("mesh.seeds");
    if (own.equals(OwnAddress.FROM_SEEDS)
        && !seeds.isEmpty()
        && seeds.stream().noneMatch(this::hasRouteTo)) {
      return Optional.of(
          ("none of the seeds %s resolves to an address with a route; check the name server and"
                  + " the seeds, or name this machine's address with --host")
              .formatted(seeds));
    }
    return Stream.of(
            bound.isEmpty() ? own : bound,
            config.getString("mesh.http.host"),
            config.getString(LinkTransport.Settings.HOST))
        .filter(host -> !host.isEmpty() && !host.startsWith("<")) // "<...>" is a placeholder
        .filter(host -> network.resolve(host).isEmpty())
        .findFirst()
        .map(host ->
            "the name '%s', on which this peer listens, does not resolve; check the name server and the spelling"
                .formatted(host));
  }

  private boolean hasRouteTo(String seed) {
    Optional<InetAddress> address = network.resolve(HostPort.parse(seed).orElseThrow().host());
    return address
        .filter(it -> network.isThisMachine(it) || network.sourceTo(it).isPresent())
        .isPresent();
  }
}
