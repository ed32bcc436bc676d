package dev.mesh.groups.link;

import dev.mesh.libraries.RepeatedWarnings;
import dev.mesh.persistence.Extensions;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.discovery.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Names the link ports that this peer cannot reach. Before each attempt to connect, the other peer
 * tells its address over Pekko's remoting. So failures that go on mean a running peer behind a
 * closed port, while a peer that is down causes none. A Pekko extension; thread-safe.
 */
public final class UnreachableLinks implements Extension {
  /** A port is named when attempts have failed for this long, and this often. */
  private static final Duration NAMED_AFTER = Duration.ofSeconds(5);

  private static final int MIN_FAILURES = 3;

  /** Failures are forgotten when no further attempt has failed for this long. */
  private static final Duration FORGOTTEN_AFTER = Duration.ofSeconds(15);

  private static final String REMEDY =
      "set mesh.replication.link-port at that peer and open it in the firewall; if NAT gives it"
          + " another number, also set advertised-link-port";

  private static final Logger LOG = LoggerFactory.getLogger(UnreachableLinks.class);

  private static final ExtensionId<UnreachableLinks> ID =
      Extensions.typed(system -> new UnreachableLinks(System::nanoTime));

  private record Failed(HostPort address, long count, long firstNanos, long lastNanos) {
    boolean isLasting() {
      return count >= MIN_FAILURES && lastNanos - firstNanos >= NAMED_AFTER.toNanos();
    }

    String describe(PeerId peer) {
      return "the link port of %s, %s, cannot be reached".formatted(peer, address);
    }
  }

  private final LongSupplier nanoTime;
  private final Map<PeerId, Failed> failed = new TreeMap<>();
  private final RepeatedWarnings warnings = new RepeatedWarnings();

  UnreachableLinks(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  public static UnreachableLinks get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  public synchronized void onReached(PeerId peer) {
    failed.remove(peer);
  }

  /** Counts a failed attempt to connect, and logs a warning if the failures go on. */
  public synchronized void onNotReached(PeerId peer, HostPort address) {
    forgetOld();
    long nowNanos = nanoTime.getAsLong();
    Failed before = failed.get(peer);
    Failed latest =
        before == null || !before.address().equals(address)
            ? new Failed(address, 1, nowNanos, nowNanos)
            : new Failed(address, before.count() + 1, before.firstNanos(), nowNanos);
    failed.put(peer, latest);
    if (latest.isLasting()) {
      warnings.log(LOG, "Replicas are cut off: %s; %s".formatted(latest.describe(peer), REMEDY));
    }
  }

  /** Returns a finding for each port that the peer {@code self} cannot reach now. */
  public synchronized List<Finding> findings(PeerId self) {
    forgetOld();
    return failed.entrySet().stream()
        .filter(it -> it.getValue().isLasting())
        .map(it -> new Finding(it.getValue().describe(it.getKey()) + " from " + self, REMEDY))
        .toList();
  }

  private void forgetOld() {
    long nowNanos = nanoTime.getAsLong();
    failed.values().removeIf(it -> nowNanos - it.lastNanos() > FORGOTTEN_AFTER.toNanos());
  }
}
