package dev.mesh.peer.shards;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.placement.HashPlacement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/**
 * The peers that can host entities at one moment, and the rule that picks an entity's home.
 *
 * @param spread returns the usual hosts of a number of shards, see {@link HashPlacement#spread}
 * @param available the address (host:port) of each peer that is in reach, does not stop, and is no
 *     witness
 * @param obstacle why the application's cluster keeps shards from moving; empty if it does not
 * @param answering the addresses of all peers that are in reach and do not stop
 */
record Hosts(
    HashPlacement ring,
    IntFunction<List<PeerId>> spread,
    Map<PeerId, String> available,
    Optional<Finding> obstacle,
    Set<String> answering) {

  /** Returns the peer that should host an entity; empty if no peer is available. */
  Optional<PeerId> home(EntityType<?> type, int number) {
    return home(type, number, address -> true);
  }

  /** Returns the home of an entity among the peers at some addresses only. */
  Optional<PeerId> home(EntityType<?> type, int number, Predicate<String> addresses) {
    Predicate<PeerId> isEligible =
        peer -> available.containsKey(peer) && addresses.test(available.get(peer));
    return type.preferredHost()
        .apply(number)
        .filter(isEligible)
        .or(() -> spread.apply(type.count()).stream().skip(number).findFirst().filter(isEligible))
        .or(() -> ring.home(number, isEligible));
  }
}
