package dev.mesh.protocols.discovery;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.Discovery.Effect;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Watches a peer that is outside of its cluster: says which seeds are silent or refuse the peer,
 * and gives up by the rules of {@link Refusals}. A member of a cluster never gives up, and neither
 * does a peer that is a mesh by itself. So a stray peer cannot stop a running mesh.
 */
final class JoinAttempt {
  private final PeerId self;
  private final long timeoutMillis;
  private final Contacts contacts;
  private final ClusterEntry entry;
  private final Refusals refusals;
  private OptionalLong startedAtMillis = OptionalLong.empty();
  private List<String> silentSeeds = List.of();
  private boolean hasGivenUp;

  JoinAttempt(PeerId self, long timeoutMillis, Contacts contacts, ClusterEntry entry) {
    this.self = self;
    this.timeoutMillis = timeoutMillis;
    this.contacts = contacts;
    this.entry = entry;
    this.refusals = new Refusals(timeoutMillis);
  }

  /** Notes a refusal, unless it comes from an address that this peer does not greet. */
  void onRefused(Refusal refusal, long nowMillis) {
    if (contacts.addresses().contains(refusal.address())) {
      refusals.add(refusal, nowMillis);
    }
  }

  void onAccepted(String address) {
    refusals.remove(address);
  }

  /** Returns {@link Effect.GiveUp}, once, if waiting cannot help. */
  Optional<Effect> tick(long nowMillis) {
    startedAtMillis = OptionalLong.of(startedAtMillis.orElse(nowMillis));
    refusals.forgetSilent(nowMillis);
    if (nowMillis - startedAtMillis.getAsLong() >= timeoutMillis) {
      silentSeeds = contacts.silentSeeds().stream().filter(it -> !refusals.contains(it)).toList();
    }
    boolean isAlone = List.copyOf(entry.registeredPeers()).equals(List.of(self));
    if (hasGivenUp || isAlone || !entry.isOutside()) {
      return Optional.empty();
    }
    Optional<Refusal> decisive = findDecisive(nowMillis);
    hasGivenUp = decisive.isPresent();
    return decisive.map(Effect.GiveUp::new);
  }

  private Optional<Refusal> findDecisive(long nowMillis) {
    List<Hello> accepting = contacts.latestHellos();
    if (accepting.stream().anyMatch(hello -> hello.cluster().clustered())) {
      return Optional.empty();
    }
    Optional<Refusal> byCluster = refusals.findFinal(nowMillis);
    return byCluster.isPresent() || !accepting.isEmpty()
        ? byCluster
        : refusals.findUnanimous(contacts.seedsAnd(entry.registeredPeers()), nowMillis);
  }

  /** Names the seeds that are silent or refuse this peer, for the end of a status. */
  String describe() {
    if (!entry.isOutside()) {
      return "";
    }
    return silentSeeds.isEmpty()
        ? refusals.describe()
        : "%s; no answer from %s (not started, out of reach, or with other TLS settings)"
            .formatted(refusals.describe(), String.join(", ", silentSeeds));
  }
}
